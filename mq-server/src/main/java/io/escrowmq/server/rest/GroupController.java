package io.escrowmq.server.rest;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.overview.GroupLags.Cause;
import io.escrowmq.server.rest.ClientView.ConsumerView;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Consumer groups: who is in them, and how far they are. */
@RestController
@Needs(Role.LOOK)
@RequestMapping("/api/v1/groups")
record GroupController(Doors doors) {

  /**
   * Which groups are wanted.
   *
   * @param limit most groups of an answer, 1 to 500; all if absent
   * @param cursor what the previous answer gave
   * @param search part of a group's name, letter case ignored
   * @param sort {@code name}, or {@code lag} for those first that are furthest behind
   */
  record Question(
      @Nullable Integer limit,
      @Nullable String cursor,
      @Nullable String search,
      @Nullable String sort) {}

  /**
   * A group and its live members.
   *
   * @param lag messages that the group did not get yet, or failed at and gets again: in all queues
   *     that it has an offset for, and on their way to another attempt
   * @param lagMs how old the oldest message is that it has yet to get; only with {@code limit}
   * @param waitingForRetry how many failed and wait for another attempt; only with {@code limit}
   * @param cause why it is behind; only with {@code limit}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record GroupView(
      String name,
      List<String> members,
      long lag,
      @Nullable Long lagMs,
      @Nullable Long waitingForRetry,
      @Nullable Cause cause) {}

  /**
   * A list of groups.
   *
   * @param total all that match the search
   * @param nextCursor where to go on; absent at the end
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Groups(List<GroupView> groups, @Nullable Integer total, @Nullable String nextCursor) {}

  /**
   * Where the group is in a queue.
   *
   * @param committed offset of the next message that it gets
   * @param maxOffset offset of the next message that comes
   * @param lagMs how old the oldest message is that it has yet to get; absent if there is none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record QueueLag(
      String topic, int queue, long committed, long maxOffset, long lag, @Nullable Long lagMs) {}

  /**
   * A group with its queues.
   *
   * @param lag as in {@link GroupView}
   * @param lagMs how old the oldest message is that it has yet to get
   * @param waitingForRetry how many failed and wait for another attempt
   * @param cause why it is behind
   * @param sharedClientIds ids of members that several live clients use: each of them gets all
   *     messages of the others
   * @param streamApplication true if it only shows where the stream application of this name is in
   *     its inputs: it can be neither moved nor deleted
   */
  record GroupDetails(
      String name,
      List<String> members,
      long lag,
      long lagMs,
      long waitingForRetry,
      Cause cause,
      List<String> sharedClientIds,
      List<ConsumerView> consumers,
      List<QueueLag> queues,
      boolean streamApplication) {}

  /** All groups, or a part of the list. */
  @GetMapping
  Groups list(Question question) {
    boolean byLag = byLag(question.sort());
    List<String> names = GroupLags.names(doors.current());
    if (question.limit() == null) {
      GroupLags lags = GroupLags.ofAll(doors.current());
      return new Groups(
          names.stream()
              .filter(name -> Page.matches(name, question.search()))
              .map(name -> new GroupView(name, members(name), lags.behind(name), null, null, null))
              .toList(),
          null,
          null);
    }
    Page.Wish wish = Page.Wish.of(question.limit(), question.cursor(), question.search());
    GroupLags lags = byLag ? GroupLags.ofAll(doors.current()) : GroupLags.ofSome(doors.current());
    Page<String> page =
        Page.of(names, wish, name -> name, name -> byLag ? lagKey(lags.behind(name), name) : name);
    long nowMs = TimeSource.system().nowMs();
    return new Groups(
        page.entries().stream().map(name -> view(lags, name, nowMs)).toList(),
        page.total(),
        page.nextCursor());
  }

  /** Greater lags have smaller keys. */
  private static String lagKey(long behind, String name) {
    return String.format(Locale.ROOT, "%019d %s", Long.MAX_VALUE - behind, name);
  }

  private static boolean byLag(@Nullable String sort) {
    return switch (sort == null ? "name" : sort) {
      case "name" -> false;
      case "lag" -> true;
      default ->
          throw ApiException.invalid(
              "Groups are not sorted by '" + sort + "'", "Use sort=name or sort=lag.");
    };
  }

  private GroupView view(GroupLags lags, String name, long nowMs) {
    return new GroupView(
        name,
        members(name),
        lags.behind(name),
        ageMs(lags.oldestUnreadMs(name), nowMs),
        lags.waitingForRetry(name),
        lags.cause(name, nowMs));
  }

  private static long ageMs(OptionalLong sinceMs, long nowMs) {
    return sinceMs.isPresent() ? Math.max(0, nowMs - sinceMs.getAsLong()) : 0;
  }

  /** A group, its members, and where it is in each queue. */
  @GetMapping("/{name}")
  GroupDetails describe(@PathVariable String name) {
    if (doors.current().topics().configured(TopicNames.retryOf(name)).isEmpty()) {
      throw NotFound.group(name);
    }
    GroupLags lags = GroupLags.ofSome(doors.current());
    long nowMs = TimeSource.system().nowMs();
    List<QueueLag> queues = new ArrayList<>();
    directory()
        .progress()
        .of(name)
        .forEach((queue, offset) -> {
          if (isRead(queue, doors.current().topics().configured(queue.topic()).orElse(null))) {
            queues.add(lag(queue, offset, nowMs));
          }
        });
    queues.sort(Comparator.comparing(QueueLag::topic).thenComparingInt(QueueLag::queue));
    return new GroupDetails(
        name,
        members(name),
        lags.behind(name),
        queues.stream().map(QueueLag::lagMs).filter(Objects::nonNull).reduce(0L, Math::max),
        lags.waitingForRetry(name),
        lags.cause(name, nowMs),
        doors.current().groups().sharedClientIds(name),
        ClientView.consumers(directory().consumers(name)),
        queues,
        doors.isStreamApplication(name));
  }

  private QueueLag lag(QueueId queue, long offset, long nowMs) {
    QueueBounds bounds = doors.current().offsets().bounds(queue);
    long lag = bounds.sizeFrom(offset);
    OptionalLong storedMs =
        lag == 0 ? OptionalLong.empty() : GroupLags.storedAtMs(doors.current(), queue, offset);
    return new QueueLag(
        queue.topic(),
        queue.queue(),
        offset,
        bounds.max(),
        lag,
        storedMs.isEmpty() ? null : (Long) ageMs(storedMs, nowMs));
  }

  private static boolean isRead(QueueId queue, @Nullable TopicConfig topic) {
    return topic != null && queue.queue() < topic.readQueues();
  }

  private List<String> members(String group) {
    return doors.current().groups().members(group);
  }

  private GroupDirectory directory() {
    return doors.current().operations().groups();
  }
}
