package io.escrowmq.server.rest;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.jobs.TopicQueues;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.GroupProgress.Place;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Operators' changes to consumer groups. */
@RestController
@RequiresRole(Role.OPERATE)
@RequestMapping("/api/v1/groups/{name}")
record GroupWriteController(BrokerResolver brokers, RestCaller caller) {

  /**
   * A request to reset a group's offsets in a topic.
   *
   * @param to {@code EARLIEST} to consume all retained messages, {@code LATEST} to skip them all,
   *     {@code TIME} to consume those stored at {@code at} or later
   * @param at a time such as {@code 2026-12-01T00:00:00Z}
   * @param preview true to report the effect without changing anything
   * @param expected the maximum number of messages that may be skipped, as in {@code skipped} of
   *     the preview
   * @param reason the reason, which is kept in the audit log
   */
  record Reset(
      @Nullable String topic,
      @Nullable String to,
      @Nullable String at,
      @Nullable Boolean preview,
      @Nullable Long expected,
      @Nullable String reason) {}

  /**
   * The effect of a reset.
   *
   * @param applied false for a preview
   * @param again the number of consumed messages that the group receives again
   * @param skipped the number of unread messages that the group will not receive
   */
  record ResetResult(boolean applied, long again, long skipped, List<QueueMove> queues) {}

  /** The offset of the group's next message in a queue, before and after the reset. */
  record QueueMove(int queue, long from, long to) {}

  /**
   * Resets the group's offsets in a topic. Connected members are notified and continue from the new
   * offsets.
   */
  @PostMapping("/offset-resets")
  ResetResult reset(@PathVariable String name, @RequestBody Reset request) {
    String topic = request.topic();
    if (topic == null) {
      throw invalid("'topic' is required");
    }
    ToLongBiFunction<QueueId, QueueBounds> target = target(request);
    requireGroup(name);
    TopicConfig config = brokers.topic(topic);
    Map<QueueId, Place> places = groups().progress().places(name, Set.of(topic));
    Map<QueueId, Long> offsets = new LinkedHashMap<>();
    List<QueueMove> queues = new ArrayList<>();
    for (int number = 0; number < config.readQueues(); number++) {
      QueueId queue = new QueueId(topic, number);
      QueueBounds bounds = brokers.current().offsets().bounds(queue);
      Place place = places.get(queue);
      long at = place == null ? bounds.min() : place.offset();
      long to = target.applyAsLong(queue, bounds);
      offsets.put(queue, to);
      queues.add(new QueueMove(number, Math.clamp(at, bounds.min(), bounds.max()), to));
    }
    long again = queues.stream().mapToLong(it -> Math.max(0, it.from() - it.to())).sum();
    long skipped = queues.stream().mapToLong(it -> Math.max(0, it.to() - it.from())).sum();
    boolean applied = !Boolean.TRUE.equals(request.preview());
    if (applied) {
      caller.recordReason(request.reason());
      MessageLossGuard.require(
          request.expected(), skipped, "messages that " + name + " has not received yet");
      groups().progress().move(name, offsets);
      groups().progress().announce(name, topic, offsets);
    }
    return new ResetResult(applied, again, skipped, queues);
  }

  private ToLongBiFunction<QueueId, QueueBounds> target(Reset request) {
    return switch (request.to() == null ? "" : request.to().toUpperCase(Locale.ROOT)) {
      case "EARLIEST" -> (_, bounds) -> bounds.min();
      case "LATEST" -> (_, bounds) -> bounds.max();
      case "TIME" -> {
        if (request.at() == null || request.at().isBlank()) {
          throw invalid("'at' is required when 'to' is TIME");
        }
        long atMs = TimeParameters.ms("at", request.at(), 0);
        yield (queue, _) -> brokers.current().offsets().offsetAt(queue, atMs, false);
      }
      default -> throw invalid("'to' must be EARLIEST, LATEST or TIME, not " + request.to());
    };
  }

  /**
   * The options of a deletion.
   *
   * @param preview true to report the effect without changing anything
   * @param expected the maximum number of messages that may be lost, as in {@code messages} of the
   *     preview
   * @param reason the reason, which is kept in the audit log
   */
  record Deletion(@Nullable Boolean preview, @Nullable Long expected, @Nullable String reason) {}

  /**
   * The effect of deleting a group.
   *
   * @param messages the number of messages that are lost: dead letters plus messages that wait for
   *     a retry
   * @param deadLetters the number of messages that failed permanently
   * @param waitingForRetry the number of failed messages that would be redelivered
   * @param unread the number of messages that the group has not received yet; they stay in their
   *     topics
   * @param members the members that must be stopped first
   */
  record GroupLoss(
      long messages, long deadLetters, long waitingForRetry, long unread, List<String> members) {}

  /**
   * Deletes a group that has no members, together with its dead letters, its pending retries and
   * its offsets.
   */
  @DeleteMapping
  ResponseEntity<GroupLoss> delete(@PathVariable String name, Deletion request) {
    requireGroup(name);
    GroupLags lags = GroupLags.ofSome(brokers.current());
    long waiting = lags.waitingForRetry(name);
    long deadLetters = messages(TopicNames.deadLetterOf(name));
    List<String> members = brokers.current().groups().members(name);
    if (Boolean.TRUE.equals(request.preview())) {
      return ResponseEntity.ok(
          new GroupLoss(
              deadLetters + waiting, deadLetters, waiting, lags.lag(name) - waiting, members));
    }
    if (!members.isEmpty()) {
      throw ApiException.conflict(
          "GROUP_IN_USE",
          "Group " + name + " has members, which would recreate it: " + String.join(", ", members),
          "Stop them first.");
    }
    MessageLossGuard.require(
        request.expected(), deadLetters + waiting, "failed messages of " + name);
    groups().delete(name, true);
    return ResponseEntity.noContent().build();
  }

  private long messages(String topic) {
    return new TopicQueues(brokers.current(), topic)
        .list().stream().mapToLong(queue -> brokers.current().offsets().bounds(queue).size()).sum();
  }

  /**
   * Checks that the group exists and does not belong to a stream application. A preview runs this
   * check too, so that no operator is asked to confirm a change that the broker would reject.
   */
  private void requireGroup(String name) {
    if (brokers.isStreamApplication(name)) {
      throw ApiException.conflict(
          "GROUP_OF_STREAM",
          "Group "
              + name
              + " belongs to a stream application, and its offsets are part of that application's"
              + " state",
          "To delete both the offsets and the state, run './mq streams reset " + name + "'.");
    }
    brokers.requireGroup(name);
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
