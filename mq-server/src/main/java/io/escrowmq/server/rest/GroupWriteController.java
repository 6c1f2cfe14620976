package io.escrowmq.server.rest;

import io.escrowmq.broker.settings.TopicNames;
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
import java.util.Optional;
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

/** What operators change about consumer groups. */
@RestController
@Needs(Role.OPERATE)
@RequestMapping("/api/v1/groups/{name}")
record GroupWriteController(Doors doors, RestCaller caller) {

  /**
   * Where a group shall go on in a topic.
   *
   * @param to {@code EARLIEST} for all messages that are there, {@code LATEST} for none of them,
   *     {@code TIME} for those stored at {@code at} or later
   * @param at a time like {@code 2026-12-01T00:00:00Z}
   * @param preview true to change nothing and hear what it would mean
   * @param expected most messages that may be skipped, as {@code skipped} of the preview
   * @param reason why; kept in the audit log
   */
  record Reset(
      @Nullable String topic,
      @Nullable String to,
      @Nullable String at,
      @Nullable Boolean preview,
      @Nullable Long expected,
      @Nullable String reason) {}

  /**
   * What a reset means.
   *
   * @param applied false for a preview
   * @param again messages that the group had and gets again
   * @param skipped messages that it did not get yet and will not get
   */
  record Moved(boolean applied, long again, long skipped, List<QueueMove> queues) {}

  /** Offsets of the next message that the group gets of a queue, before and after. */
  record QueueMove(int queue, long from, long to) {}

  /** Moves the group in a topic. Members that are online are told, and go on there. */
  @PostMapping("/offset-resets")
  Moved reset(@PathVariable String name, @RequestBody Reset wish) {
    String topic = wish.topic();
    if (topic == null) {
      throw invalid("The request names no topic");
    }
    ToLongBiFunction<QueueId, QueueBounds> target = target(wish);
    requireGroup(name);
    Optional<TopicConfig> known = doors.current().topics().configured(topic);
    TopicConfig config = known.orElseThrow(() -> NotFound.topic(topic));
    Map<QueueId, Place> places = groups().progress().places(name, Set.of(topic));
    Map<QueueId, Long> offsets = new LinkedHashMap<>();
    List<QueueMove> queues = new ArrayList<>();
    for (int number = 0; number < config.readQueues(); number++) {
      QueueId queue = new QueueId(topic, number);
      QueueBounds bounds = doors.current().offsets().bounds(queue);
      Place place = places.get(queue);
      long at = place == null ? bounds.min() : place.offset();
      long to = target.applyAsLong(queue, bounds);
      offsets.put(queue, to);
      queues.add(new QueueMove(number, Math.clamp(at, bounds.min(), bounds.max()), to));
    }
    long again = queues.stream().mapToLong(it -> Math.max(0, it.from() - it.to())).sum();
    long skipped = queues.stream().mapToLong(it -> Math.max(0, it.to() - it.from())).sum();
    boolean applied = !Boolean.TRUE.equals(wish.preview());
    if (applied) {
      caller.because(wish.reason());
      Expected.require(wish.expected(), skipped, "messages that " + name + " did not get yet");
      groups().progress().move(name, offsets);
      groups().progress().announce(name, topic, offsets);
    }
    return new Moved(applied, again, skipped, queues);
  }

  private ToLongBiFunction<QueueId, QueueBounds> target(Reset wish) {
    return switch (wish.to() == null ? "" : wish.to().toUpperCase(Locale.ROOT)) {
      case "EARLIEST" -> (_, bounds) -> bounds.min();
      case "LATEST" -> (_, bounds) -> bounds.max();
      case "TIME" -> {
        if (wish.at() == null || wish.at().isBlank()) {
          throw invalid("'to' is TIME, and 'at' is missing");
        }
        long atMs = Moments.ms("at", wish.at(), 0);
        yield (queue, _) -> doors.current().offsets().offsetAt(queue, atMs, false);
      }
      default -> throw invalid("'to' is EARLIEST, LATEST or TIME, not " + wish.to());
    };
  }

  /**
   * A change that loses something.
   *
   * @param preview true to change nothing and hear what it would mean
   * @param expected most messages that may be lost, as {@code messages} of the preview
   * @param reason why; kept in the audit log
   */
  record Deletion(@Nullable Boolean preview, @Nullable Long expected, @Nullable String reason) {}

  /**
   * What is lost with a group.
   *
   * @param messages the failed ones, which are lost: dead letters and those that wait
   * @param deadLetters messages that it failed at for good
   * @param waitingForRetry messages that it failed at and would get again
   * @param unread messages that it did not get yet; they stay in their topics
   * @param members who has to be stopped first
   */
  record GroupLoss(
      long messages, long deadLetters, long waitingForRetry, long unread, List<String> members) {}

  /**
   * Deletes a group that nobody consumes in, with its dead letters and what waits for another
   * attempt, and forgets how far it was.
   */
  @DeleteMapping
  ResponseEntity<GroupLoss> delete(@PathVariable String name, Deletion wish) {
    requireGroup(name);
    GroupLags lags = GroupLags.ofSome(doors.current());
    long waiting = lags.waitingForRetry(name);
    long deadLetters = messages(TopicNames.deadLetterOf(name));
    List<String> members = doors.current().groups().members(name);
    if (Boolean.TRUE.equals(wish.preview())) {
      return ResponseEntity.ok(
          new GroupLoss(
              deadLetters + waiting, deadLetters, waiting, lags.behind(name) - waiting, members));
    }
    if (!members.isEmpty()) {
      throw ApiException.conflict(
          "GROUP_IN_USE",
          "Group " + name + " has members, who would make it anew: " + String.join(", ", members),
          "Stop them first.");
    }
    Expected.require(wish.expected(), deadLetters + waiting, "failed messages of " + name);
    groups().delete(name, true);
    return ResponseEntity.noContent().build();
  }

  private long messages(String topic) {
    long messages = 0;
    int queues = doors.current().topics().configured(topic).map(TopicConfig::readQueues).orElse(0);
    for (int queue = 0; queue < queues; queue++) {
      messages += doors.current().offsets().bounds(new QueueId(topic, queue)).size();
    }
    return messages;
  }

  /** Also for a preview: nobody is asked to confirm what the broker would refuse. */
  private void requireGroup(String name) {
    if (doors.isStreamApplication(name)) {
      throw ApiException.conflict(
          "GROUP_OF_STREAM",
          "Group " + name + " is a stream application, whose positions belong to its state",
          "To forget both: './mq streams reset " + name + "'.");
    }
    if (doors.current().topics().configured(TopicNames.retryOf(name)).isEmpty()) {
      throw NotFound.group(name);
    }
  }

  private static ApiException invalid(String text) {
    return ApiException.invalid(
        text,
        "For example {\"topic\":\"orders\",\"to\":\"TIME\",\"at\":\"2026-12-01T00:00:00Z\"}.");
  }

  private GroupDirectory groups() {
    return doors.current().operations().groups();
  }
}
