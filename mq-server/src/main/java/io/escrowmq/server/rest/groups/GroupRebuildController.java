package io.escrowmq.server.rest.groups;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.checkpoints.GroupRebuilds;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.MessageLossGuard;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.spi.protocol.security.Role;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Rebuilds of the data that a group derives from its messages. */
@RestController
@RequiresRole(Role.OPERATE)
record GroupRebuildController(BrokerResolver brokers, RestCaller caller) {

  private static final String MISSING = "effects of messages that are no longer stored";

  /**
   * A request to rebuild a group.
   *
   * @param preview true to report the effect without changing anything
   * @param id the {@code id} of the preview, with which a repeated request has no further effect
   * @param expected the maximum number of messages that may be missing, as in {@code missing} of
   *     the preview; none if absent
   * @param reason the reason, which is kept in the audit log
   */
  record Request(
      @Nullable Boolean preview,
      @Nullable Long id,
      @Nullable Long expected,
      @Nullable String reason) {}

  /**
   * The effect of a rebuild.
   *
   * @param applied false for a preview
   * @param pending whether the rebuild had been started before, and waits for the application
   * @param missing the number of messages that are no longer stored, and whose effects are lost
   */
  record Result(boolean applied, long id, boolean pending, long missing, List<Topic> topics) {}

  /**
   * The messages of a topic that the group reads.
   *
   * @param completeSince the time from which no message is missing; absent if none is
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Topic(String topic, long stored, long missing, @Nullable Instant completeSince) {

    Topic plus(Topic other) {
      return new Topic(
          topic,
          stored + other.stored,
          missing + other.missing,
          Stream.of(completeSince, other.completeSince)
              .filter(Objects::nonNull)
              .max(Instant::compareTo)
              .orElse(null));
    }
  }

  /**
   * Makes the group's application clear its data and its inbox, and process all stored messages
   * again. Needs running instances that can clear their data.
   */
  @PostMapping("/api/v1/groups/{name}/rebuilds")
  @MergedBy(Merge.class)
  Result rebuild(@PathVariable String name, @RequestBody Request request) {
    GroupRebuilds rebuilds = BrokerAdmin.of(brokers.current()).rebuilds();
    GroupRebuilds.Plan plan = rebuilds.preview(name);
    List<Topic> topics =
        plan.topics().stream()
            .map(it ->
                new Topic(
                    it.topic(),
                    it.stored(),
                    it.missing(),
                    it.missing() == 0 ? null : Instant.ofEpochMilli(it.completeSinceMs())))
            .toList();
    long missing = topics.stream().mapToLong(Topic::missing).sum();
    long id = Objects.requireNonNullElse(request.id(), plan.id());
    boolean applied = !Boolean.TRUE.equals(request.preview());
    if (applied) {
      caller.recordReason(request.reason());
      MessageLossGuard.require(request.expected(), missing, MISSING);
      rebuilds.start(name, id);
    }
    return new Result(applied, id, plan.pending(), missing, topics);
  }

  /** Gives all brokers one id, in order, so that the first broker decides between two operators. */
  static final class Merge implements MergeFunction {

    @Override
    public BrokerResponse merge(ScatterGather request) {
      Request wanted = request.body(Request.class);
      Map<String, BrokerResponse> previews =
          request.withBody(new Request(true, wanted.id(), null, null)).sendToAll(Map.of());
      for (BrokerResponse preview : previews.values()) {
        if (!preview.ok()) {
          return preview;
        }
      }
      boolean applied = !Boolean.TRUE.equals(wanted.preview());
      Result sum =
          sum(previews.values().stream().map(it -> it.read(Result.class)).toList(), applied);
      if (applied) {
        MessageLossGuard.require(wanted.expected(), sum.missing(), MISSING);
        ScatterGather start =
            request.withBody(new Request(false, sum.id(), Long.MAX_VALUE, wanted.reason()));
        for (String broker : request.brokers()) {
          BrokerResponse response = start.send(broker);
          if (!response.ok()) {
            return response.withDetail(
                "The rebuild was not started on " + broker + ": " + response.text("detail"),
                " If an earlier broker has started it, the group waits until you repeat the request.");
          }
        }
      }
      return BrokerResponse.merged(sum, previews.values());
    }

    private static Result sum(List<Result> parts, boolean applied) {
      Result leading =
          parts.stream()
              .max(Comparator.comparing(Result::pending).thenComparingLong(Result::id))
              .orElseThrow();
      Map<String, Topic> topics = new TreeMap<>();
      parts.forEach(part -> part.topics().forEach(it -> topics.merge(it.topic(), it, Topic::plus)));
      return new Result(
          applied,
          leading.id(),
          leading.pending(),
          parts.stream().mapToLong(Result::missing).sum(),
          List.copyOf(topics.values()));
    }
  }
}
