package io.escrowmq.server.rest.groups;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.admin.ConfigurationEdit;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.TimeParameters;
import io.escrowmq.server.rest.scope.ConfigurationScope;
import io.escrowmq.server.rest.scope.ContentVersion;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToLongBiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Operators' changes to consumer groups. */
@RestController
@RequiresRole(Role.OPERATE)
@RequestMapping("/api/v1/groups/{name}")
record GroupWriteController(
    BrokerResolver brokers, ScopeResolver scopes, RestCaller caller, TimeSource time) {

  /**
   * A request to reset a group's offsets in a topic.
   *
   * @param to {@code EARLIEST} to consume all retained messages, {@code LATEST} to skip them all,
   *     {@code TIME} to consume those stored at {@code at} or later, {@code OFFSET} to continue at
   *     {@code offset}, {@code NONE} to skip them all and delete the offsets of a topic that the
   *     group no longer reads
   * @param queue the only queue to reset; all queues if absent. Required with {@code OFFSET}
   * @param at a time such as {@code 2026-12-01T00:00:00Z}
   * @param preview true to report the effect without changing anything
   * @param expected the maximum number of messages that may be skipped, as in {@code skipped} of
   *     the preview; none if absent. With {@code OFFSET}, a higher number also forbids moving the
   *     group back
   * @param reason the reason, which is kept in the audit log
   * @param handled true to deliver also the messages whose dead letters a dead-letter handler has
   *     consumed or has yet to finish
   */
  record Reset(
      @Nullable String topic,
      @Nullable String to,
      @Nullable String at,
      @Nullable Integer queue,
      @Nullable Long offset,
      @Nullable Boolean preview,
      @Nullable Long expected,
      @Nullable String reason,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean handled) {}

  /**
   * The effect of a reset.
   *
   * @param applied false for a preview
   * @param again the number of consumed messages that the group receives again
   * @param skipped the number of unread messages that the group will not receive
   * @param handled the number of messages that are left out because a dead-letter handler has
   *     consumed their dead letters or has yet to finish them; absent if there are none
   * @param hint with {@code handled}, the way to include those messages
   * @param note with {@code again}, the effect that a receiver's inbox has on those messages
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record ResetResult(
      boolean applied,
      long again,
      long skipped,
      @Nullable Long handled,
      @Nullable String hint,
      List<QueueMove> queues,
      @Nullable String note) {

    static ResetResult of(
        boolean applied, long again, long skipped, long handled, List<QueueMove> queues) {
      String hint =
          "To deliver handled messages anyway, set \"handled\":true (command line: --handled).";
      return new ResetResult(
          applied,
          again,
          skipped,
          handled == 0 ? null : handled,
          handled == 0 ? null : hint,
          queues,
          again == 0
              ? null
              : "A receiver with an inbox skips the messages that it has already processed. To process them again, rebuild the group (command line: ./mq group rebuild).");
    }
  }

  /** The offset of the group's next message in a queue, before and after the reset. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record QueueMove(int queue, long from, long to, @Nullable String broker) {}

  /**
   * The options of a change.
   *
   * @param create true to create the group if it does not exist
   */
  record GroupCreation(@Nullable Boolean create) {}

  /**
   * Resets the group's offsets in a topic. Connected members are notified and continue from the new
   * offsets.
   */
  @PostMapping("/offset-resets")
  @MergedBy(GroupMerges.ResetMerge.class)
  ResetResult reset(@PathVariable String name, GroupCreation options, @RequestBody Reset request) {
    String topic = request.topic();
    if (topic == null) {
      throw invalid("'topic' is required");
    }
    ToLongBiFunction<QueueId, QueueBounds> target = target(request);
    requireGroup(name, options);
    int count = brokers.topic(topic).readQueues();
    Integer only = request.queue();
    requireQueue(topic, only, count);
    boolean deletes = "NONE".equalsIgnoreCase(request.to());
    if (deletes) {
      requireDeletableOffsets(name, topic, only);
    }
    Map<QueueId, Long> offsets =
        (only == null ? IntStream.range(0, count) : IntStream.of(only))
            .mapToObj(number -> new QueueId(topic, number))
            .collect(
                Collectors.toMap(
                    queue -> queue,
                    queue -> target.applyAsLong(queue, brokers.current().offsets().bounds(queue))));
    List<GroupAdmin.ResetEffect> effects =
        BrokerAdmin.of(brokers.current()).groups().previewReset(name, offsets);
    List<QueueMove> queues =
        effects.stream()
            .map(it -> new QueueMove(it.queue().queue(), it.from(), it.to(), null))
            .toList();
    long again = effects.stream().mapToLong(GroupAdmin.ResetEffect::again).sum();
    long skipped = effects.stream().mapToLong(GroupAdmin.ResetEffect::skipped).sum();
    long handled = effects.stream().mapToLong(GroupAdmin.ResetEffect::handled).sum();
    boolean withHandled = Boolean.TRUE.equals(request.handled());
    boolean applied = !Boolean.TRUE.equals(request.preview());
    if (applied) {
      caller.recordReason(request.reason());
      MessageLossGuard.require(
          request.expected(), skipped, "messages that " + name + " has not received yet");
      requireNoRewind(request, queues, skipped);
      move(name, topic, offsets, withHandled, deletes);
    }
    return ResetResult.of(
        applied, withHandled ? again + handled : again, skipped, withHandled ? 0 : handled, queues);
  }

  private void move(
      String group,
      String topic,
      Map<QueueId, Long> offsets,
      boolean withHandled,
      boolean deletes) {
    GroupAdmin admin = BrokerAdmin.of(brokers.current()).groups();
    admin.ensureExists(group);
    if (withHandled) {
      admin.resetWithHandled(group, offsets);
    } else {
      groups().progress().move(group, offsets);
    }
    if (deletes) {
      admin.deleteOffsets(group, topic, false);
    } else {
      groups().progress().announce(group, topic, offsets);
    }
  }

  private void requireDeletableOffsets(String group, String topic, @Nullable Integer queue) {
    if (queue != null) {
      throw ApiException.invalid(
          "Offsets can only be deleted in all queues of a topic", "Omit 'queue'.");
    }
    BrokerAdmin.of(brokers.current()).groups().deleteOffsets(group, topic, true);
  }

  /** Rejects a reset that was meant to skip messages which the group has finished meanwhile. */
  private static void requireNoRewind(Reset request, List<QueueMove> queues, long skipped) {
    boolean skips =
        request.offset() != null && Objects.requireNonNullElse(request.expected(), 0L) > skipped;
    if (skips && queues.stream().anyMatch(it -> it.to() < it.from())) {
      throw ApiException.conflict(
          "MORE_THAN_EXPECTED",
          "Nothing was changed: the request expects to skip messages, but the group has passed the offset and would receive messages again",
          "Run the preview again, and confirm the new number.");
    }
  }

  /**
   * A request to skip or retry the message that blocks a queue or a key.
   *
   * @param offset the message's offset, as in {@code blockedBy} of a queue, or in a waiting key
   * @param preview true to check the request without changing anything
   * @param reason the reason, which is kept in the audit log and the message's history
   */
  record MessageSkip(
      @Nullable String topic,
      @Nullable Integer queue,
      @Nullable Long offset,
      @Nullable Boolean preview,
      @Nullable String reason) {}

  /**
   * The result of a skip or a retry.
   *
   * @param applied false for a preview
   * @param blocking whether the request applies to the message
   */
  record MessageSkipResult(boolean applied, boolean blocking) {}

  /**
   * Moves the first unfinished message of a queue or of a waiting key to the dead letters. A key
   * whose first message is dead continues. Responds with 409 for any other message.
   */
  @PostMapping("/skips")
  @MergedBy(GroupMerges.SkipMerge.class)
  MessageSkipResult skip(@PathVariable String name, @RequestBody MessageSkip request) {
    return change(name, request, false);
  }

  /** Redelivers a waiting key's first message now. Responds with 409 unless it awaits a retry. */
  @PostMapping("/retries")
  @MergedBy(GroupMerges.SkipMerge.class)
  MessageSkipResult retry(@PathVariable String name, @RequestBody MessageSkip request) {
    return change(name, request, true);
  }

  private MessageSkipResult change(String name, MessageSkip request, boolean retries) {
    String topic = request.topic();
    Integer queue = request.queue();
    Long offset = request.offset();
    if (topic == null || queue == null || offset == null || offset < 0) {
      throw ApiException.invalid(
          "The request needs 'topic', 'queue', and an 'offset' of at least 0",
          "For example {\"topic\":\"orders\",\"queue\":2,\"offset\":1500}.");
    }
    requireGroup(name, new GroupCreation(false));
    requireQueue(topic, queue, brokers.topic(topic).readQueues());
    boolean preview = Boolean.TRUE.equals(request.preview());
    caller.recordReason(request.reason());
    GroupAdmin admin = BrokerAdmin.of(brokers.current()).groups();
    QueueId id = new QueueId(topic, queue);
    boolean blocking =
        retries ? admin.retry(name, id, offset, preview) : admin.skip(name, id, offset, preview);
    if (!blocking && !preview) {
      throw notBlocking(name, id, offset, retries);
    }
    return new MessageSkipResult(!preview, blocking);
  }

  private static ApiException notBlocking(String group, QueueId at, long offset, boolean retries) {
    String state = retries ? "a key's message that awaits a retry" : "the first unfinished message";
    return ApiException.conflict(
        "NOT_BLOCKING",
        "Nothing was changed: offset %s is not %s of group %s in queue %s of %s"
            .formatted(offset, state, group, at.queue(), at.topic()),
        "The consumer may have recovered. './mq group show "
            + group
            + "' shows the current state.");
  }

  private static void requireQueue(String topic, @Nullable Integer queue, int count) {
    if (queue != null && (queue < 0 || queue >= count)) {
      throw ApiException.invalid(
          "Topic " + topic + " has no queue " + queue,
          "Use a queue from 0 to " + (count - 1) + ".");
    }
  }

  private ToLongBiFunction<QueueId, QueueBounds> target(Reset request) {
    String to = request.to() == null ? "" : request.to().toUpperCase(Locale.ROOT);
    refuseIgnoredTime(request.at(), to);
    if (to.equals("OFFSET") || request.offset() != null) {
      return exactOffset(request);
    }
    return switch (to) {
      case "EARLIEST" -> (_, bounds) -> bounds.min();
      case "LATEST", "NONE" -> (_, bounds) -> bounds.max();
      case "TIME" -> {
        if (request.at() == null || request.at().isBlank()) {
          throw invalid("'at' is required when 'to' is TIME");
        }
        long atMs = TimeParameters.ms(time, "at", request.at(), 0);
        yield (queue, _) -> brokers.current().offsets().offsetAt(queue, atMs, false);
      }
      default ->
          throw invalid("'to' must be EARLIEST, LATEST, TIME, OFFSET or NONE, not " + request.to());
    };
  }

  private static void refuseIgnoredTime(@Nullable String at, String to) {
    if (at != null && !at.isBlank() && !to.equals("TIME")) {
      throw invalid("'at' applies only when 'to' is TIME");
    }
  }

  private static ToLongBiFunction<QueueId, QueueBounds> exactOffset(Reset request) {
    Long offset = request.offset();
    if (offset == null || request.queue() == null || !"OFFSET".equalsIgnoreCase(request.to())) {
      throw ApiException.invalid(
          "A reset to an offset needs 'queue', 'offset', and OFFSET as 'to'",
          "For example {\"topic\":\"orders\",\"queue\":2,\"to\":\"OFFSET\",\"offset\":1500}.");
    }
    return (_, _) -> offset;
  }

  /** Changes a group's settings. A retry limit or delay that a client sends takes precedence. */
  @PutMapping
  @AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
  GroupSettingsView update(
      @PathVariable String name,
      GroupCreation options,
      GroupPreconditions seen,
      @RequestBody GroupUpdate request) {
    requireGroup(name, options);
    caller.recordReason(request.reason());
    long nowMs = time.nowMs();
    return GroupSettingsView.of(
        new GroupWriteService(scopes.current())
            .update(
                name,
                it -> request.applyTo(it, nowMs),
                Boolean.TRUE.equals(request.confirm()),
                seen));
  }

  /**
   * Whether a group is paused.
   *
   * @param reason the reason for a change, which is kept in the audit log
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record GroupPause(@Nullable Boolean paused, @Nullable String reason) {}

  /** Pauses or resumes a group. Its consumers stay connected, and wait without errors. */
  @PutMapping("/paused")
  @AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
  GroupPause setPaused(
      @PathVariable String name, GroupCreation options, @RequestBody GroupPause request) {
    requireGroup(name, options);
    Boolean paused = request.paused();
    if (paused == null) {
      throw ApiException.invalid(
          "'paused' is required", "Send {\"paused\":true} to pause the group, or false to resume.");
    }
    caller.recordReason(request.reason());
    new GroupWriteService(scopes.current())
        .setPaused(name, Optional.of(Instant.ofEpochMilli(time.nowMs())).filter(_ -> paused));
    return request;
  }

  /**
   * The options of a deletion.
   *
   * @param preview true to report the effect without changing anything
   * @param reason the reason, which is kept in the audit log
   */
  record Deletion(@Nullable Boolean preview, @Nullable String reason) {}

  /**
   * Deletes a group that is not in use, together with its dead letters, its pending retries and its
   * offsets. After a recent receive without membership, the request waits up to 8 s for a further
   * one.
   */
  @DeleteMapping
  @AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
  ResponseEntity<GroupLoss> delete(
      @PathVariable String name, Deletion request, GroupPreconditions seen) {
    requireGroup(name, new GroupCreation(false));
    GroupWriteService service = new GroupWriteService(scopes.current());
    String version =
        scopes
            .current()
            .find(CatalogKind.GROUP, name)
            .map(ContentVersion::of)
            .orElse(ContentVersion.ABSENT);
    GroupLoss loss = GroupLoss.of(service.previewDeletion(name), version);
    if (Boolean.TRUE.equals(request.preview())) {
      return ResponseEntity.ok(loss);
    }
    loss.requireAccepted(seen.expected());
    if (loss.inUseForMs() != null) {
      // Callers of this route do not repeat it, so the longest possible wait must suffice.
      boolean _ =
          GroupUseGuard.awaitStopped(
              List.of(name), it -> service.previewDeletion(it).useAgainstExplicitDeletion(), time);
      GroupLoss.of(service.previewDeletion(name), version).requireAccepted(seen.expected());
    }
    scopes
        .current()
        .change(
            List.of(
                seen.requiringVersion(name), ConfigurationEdit.remove(CatalogKind.GROUP, name)));
    return ResponseEntity.noContent().build();
  }

  /**
   * Checks that the group exists and does not belong to a stream application. A preview runs this
   * check too, so that no operator is asked to confirm a change that the broker would reject.
   */
  private void requireGroup(String name, GroupCreation options) {
    ConfigurationScope scope = scopes.current();
    if (scope.admin().streamApplications().contains(name)) {
      throw ApiException.conflict(
          "GROUP_OF_STREAM",
          "Group "
              + name
              + " belongs to a stream application, and its offsets are part of that application's"
              + " state",
          "To delete both the offsets and the state, run './mq streams reset " + name + "'.");
    }
    if (!Boolean.TRUE.equals(options.create()) && scope.find(CatalogKind.GROUP, name).isEmpty()) {
      brokers.requireGroup(name);
    }
  }

  private static ApiException invalid(String text) {
    return ApiException.invalid(
        text,
        "For example {\"topic\":\"orders\",\"to\":\"TIME\",\"at\":\"2026-12-01T00:00:00Z\"}.");
  }

  private GroupDirectory groups() {
    return brokers.current().operations().groups();
  }
}
