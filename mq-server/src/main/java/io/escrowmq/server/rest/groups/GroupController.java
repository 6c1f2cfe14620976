package io.escrowmq.server.rest.groups;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.layouts.ResizeWait;
import io.escrowmq.broker.operating.GroupStatus;
import io.escrowmq.broker.operating.QueueStatus;
import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.overview.GroupLags.Cause;
import io.escrowmq.server.overview.VisibleGroups;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.ResultPage;
import io.escrowmq.server.rest.groups.ClientView.ConsumerView;
import io.escrowmq.server.rest.scope.ScopeResolver;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Consumer groups with their members and their progress. */
@RestController
@RequiresRole(Role.LOOK)
@RequestMapping("/api/v1/groups")
record GroupController(BrokerResolver brokers, ScopeResolver scopes, TimeSource time) {

  /**
   * The filter for groups.
   *
   * @param limit the maximum number of groups in a response, 1 to 500; all if absent
   * @param cursor the cursor from the previous response
   * @param search a case-insensitive substring of the group's name
   * @param sort "name" or "lag"; only with {@code limit}
   * @param order {@code asc} or {@code desc}; by default names ascend and lags descend
   * @param names only these groups, separated by commas
   */
  record GroupQuery(
      @Nullable Integer limit,
      @Nullable String cursor,
      @Nullable String search,
      @Nullable String sort,
      @Nullable String order,
      @Nullable String names) {

    boolean byLag() {
      return choice("sort", sort, "name", "lag");
    }

    boolean descends() {
      return order == null ? byLag() : choice("order", order, "asc", "desc");
    }

    /** Returns the requested page of the names. */
    ResultPage<String> page(int size, Collection<String> all, ToLongFunction<String> lagOf) {
      return ResultPage.of(
          all,
          ResultPage.PageRequest.of(size, cursor, search),
          name -> name,
          name -> sortKey(name, lagOf));
    }

    private String sortKey(String name, ToLongFunction<String> lagOf) {
      if (byLag()) {
        long lag = lagOf.applyAsLong(name);
        return String.format(
            Locale.ROOT, "%019d %s", descends() ? Long.MAX_VALUE - lag : lag, name);
      }
      // Names are ASCII. The terminator puts a name after the longer names that begin with it.
      return descends()
          ? (name + " ")
              .chars()
              .mapToObj(it -> Character.toString(Byte.MAX_VALUE - it))
              .collect(Collectors.joining())
          : name;
    }

    private static boolean choice(
        String parameter, @Nullable String value, String first, String second) {
      if (value != null && !value.equals(first) && !value.equals(second)) {
        throw ApiException.invalid(
            "Groups cannot be sorted by '" + value + "'",
            "Use %1$s=%2$s or %1$s=%3$s.".formatted(parameter, first, second));
      }
      return second.equals(value);
    }
  }

  /**
   * A group and its connected members.
   *
   * @param lag the unconsumed messages in all queues of the group's topics, plus the messages that
   *     wait for a retry
   * @param lagMs the age of the oldest unread message; only with {@code limit}
   * @param waitingForRetry the number of failed messages that wait for a retry; only with {@code
   *     limit}
   * @param cause the cause of the lag; only with {@code limit}
   * @param active present if the group is in use, also by consumers without membership
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record GroupView(
      String name,
      List<String> members,
      long lag,
      @Nullable Long lagMs,
      @Nullable Long waitingForRetry,
      @Nullable Cause cause,
      @Nullable Boolean active) {}

  /**
   * A list of groups.
   *
   * @param total the number of groups that match the search
   * @param nextCursor the cursor of the next page; absent on the last page
   * @param missingBrokers the brokers that did not respond, if the response combines several
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Groups(
      List<GroupView> groups,
      @Nullable Integer total,
      @Nullable String nextCursor,
      @Nullable List<String> missingBrokers) {}

  /**
   * A group's progress in one queue.
   *
   * @param committed the offset of the next message that the group receives
   * @param maxOffset the offset of the next message that is stored
   * @param lagMs the age of the oldest unread message; absent if there is none
   * @param inFlight the number of messages that consumers are working on
   * @param retrying the number of unconsumed messages that have failed at least once
   * @param broker the queue's broker, if the response combines several
   * @param owner the client that pulls the queue, or that popped its last unacknowledged message
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record QueueLag(
      String topic,
      int queue,
      long committed,
      long maxOffset,
      long lag,
      @Nullable Long lagMs,
      long inFlight,
      long retrying,
      @Nullable String owner,
      @Nullable BlockingMessage blockedBy,
      @Nullable String broker) {

    QueueLag on(String name) {
      return new QueueLag(
          topic, queue, committed, maxOffset, lag, lagMs, inFlight, retrying, owner, blockedBy,
          name);
    }
  }

  /**
   * The message at which ordered consumption has stopped.
   *
   * @param failures the number of failed attempts; 0 if the client retries locally
   */
  record BlockingMessage(long offset, int failures) {}

  /**
   * A group with its queues.
   *
   * @param lag as in {@link GroupView}
   * @param lagMs the age of the oldest unread message
   * @param waitingForRetry the number of failed messages that wait for a retry
   * @param cause the cause of the lag
   * @param sharedClientIds the client ids that several connected clients use; each of those clients
   *     receives all messages of the others
   * @param streamApplication true if the group only mirrors the input positions of the stream
   *     application of this name; such a group cannot be reset or deleted
   * @param active whether the group has members or has requested messages recently
   * @param pausedAt the start of the group's pause; absent if the group is not paused
   * @param outage absent unless the consumers wait for a dependency
   * @param waitingKeys absent unless ordering keys wait
   * @param resizeWaits the resized topics whose newer messages an ordered group does not receive
   *     yet; absent if there are none
   * @param missingBrokers the brokers that did not respond, if the response combines several
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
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
      boolean streamApplication,
      boolean active,
      @Nullable Instant pausedAt,
      @Nullable DependencyOutage outage,
      @Nullable WaitingKeyCounts waitingKeys,
      @Nullable List<ResizeWait> resizeWaits,
      @Nullable GroupSettingsView settings,
      @Nullable List<String> missingBrokers) {}

  /**
   * A group to create, or the group that was created.
   *
   * @param maxRetries the number of retries before a message becomes a dead letter, 0 to 10,000
   * @param retryDelays durations such as {@code 10s}, of which the last repeats
   * @param ordered whether consumers receive each queue in order
   * @param priorityFactor the percentage of pops that read a priority topic by priority
   * @param maxRate the most messages a second that the group receives from each broker
   * @param startFrom where the group starts in a topic that it has not read: {@code earliest},
   *     {@code latest} for the time of this request, a past time in ISO 8601, or {@code default}
   *     for the client's default
   * @param keepUnfinished whether messages, retries and open dead letters outlast the store's
   *     retention until the group has finished them
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record NewGroup(
      @Nullable String name,
      @Nullable Integer maxRetries,
      @Nullable List<String> retryDelays,
      @Nullable Boolean ordered,
      @Nullable Integer priorityFactor,
      @Nullable Integer maxRate,
      @Nullable String startFrom,
      @Nullable Boolean keepUnfinished) {
    GroupUpdate toUpdate() {
      return new GroupUpdate(
          maxRetries,
          retryDelays,
          ordered,
          priorityFactor,
          maxRate,
          keepUnfinished,
          startFrom,
          true,
          null);
    }
  }

  /** Creates a group. Absent settings have their defaults. */
  @RequiresRole(Role.OPERATE)
  @PostMapping
  @AnsweredBy(AnsweredBy.RouteTarget.CATALOG)
  ResponseEntity<NewGroup> create(@RequestBody NewGroup request) {
    String name = request.name();
    if (name == null || name.isBlank()) {
      throw ApiException.invalid(
          "'name' is required",
          "Send a JSON object with 'name', for example {\"name\":\"billing\"}.");
    }
    long nowMs = time.nowMs();
    new GroupWriteService(scopes.current())
        .create(name, it -> request.toUpdate().applyTo(it, nowMs));
    return ResponseEntity.status(HttpStatus.CREATED).body(request);
  }

  /** Lists all groups, or one page of them. */
  @GetMapping
  @MergedBy(GroupMerges.ListMerge.class)
  Groups list(GroupQuery query) {
    boolean needsAll = query.byLag() || query.limit() == null;
    GroupLags lags =
        needsAll ? GroupLags.ofAll(brokers.current()) : GroupLags.ofSome(brokers.current());
    List<String> names = new ArrayList<>(VisibleGroups.names(brokers.current()));
    if (query.names() != null) {
      names.retainAll(List.of(query.names().split(",", -1)));
    }
    if (query.limit() == null) {
      return new Groups(
          names.stream()
              .filter(name -> ResultPage.matches(name, query.search()))
              .map(name ->
                  new GroupView(
                      name,
                      members(name),
                      lags.lag(name),
                      null,
                      null,
                      null,
                      trueOrAbsent(lags.status(name).active())))
              .toList(),
          null,
          null,
          null);
    }
    ResultPage<String> page = query.page(query.limit(), names, lags::lag);
    lags.load(page.entries());
    long nowMs = time.nowMs();
    return new Groups(
        page.entries().stream().map(name -> view(lags, name, nowMs)).toList(),
        page.total(),
        page.nextCursor(),
        null);
  }

  private GroupView view(GroupLags lags, String name, long nowMs) {
    return new GroupView(
        name,
        members(name),
        lags.lag(name),
        ageMs(lags.oldestUnreadMs(name), nowMs),
        lags.waitingForRetry(name),
        lags.cause(name, nowMs),
        trueOrAbsent(lags.status(name).active()));
  }

  private static @Nullable Boolean trueOrAbsent(boolean value) {
    return value ? true : null;
  }

  private static long ageMs(OptionalLong sinceMs, long nowMs) {
    return sinceMs.isPresent() ? Math.max(0, nowMs - sinceMs.getAsLong()) : 0;
  }

  /** Describes a group, its members, and its progress in each queue. */
  @GetMapping("/{name}")
  @MergedBy(GroupMerges.DetailsMerge.class)
  GroupDetails describe(@PathVariable String name) {
    brokers.requireGroup(name);
    GroupLags lags = GroupLags.ofSome(brokers.current());
    long nowMs = time.nowMs();
    GroupStatus status = lags.status(name);
    List<QueueLag> queues =
        status.queues().stream().map(it -> lag(it, lags.oldestMs(it), nowMs)).toList();
    return new GroupDetails(
        name,
        members(name),
        lags.lag(name),
        queues.stream().map(QueueLag::lagMs).filter(Objects::nonNull).reduce(0L, Math::max),
        lags.waitingForRetry(name),
        lags.cause(name, nowMs),
        brokers.current().groups().sharedClientIds(name),
        ClientView.consumers(directory().consumers(name)),
        queues,
        brokers.isStreamApplication(name),
        status.active(),
        status.pausedAt().orElse(null),
        status.outage().map(DependencyOutage::of).orElse(null),
        status.queues().stream()
            .map(QueueStatus::keys)
            .filter(it -> it.keys() > 0)
            .map(WaitingKeyCounts::of)
            .reduce(WaitingKeyCounts::plus)
            .orElse(null),
        status.resizeWaits().isEmpty() ? null : status.resizeWaits(),
        directory().find(name).map(GroupSettingsView::of).orElse(null),
        null);
  }

  private QueueLag lag(QueueStatus status, OptionalLong storedMs, long nowMs) {
    return new QueueLag(
        status.queue().topic(),
        status.queue().queue(),
        status.offset(),
        status.bounds().max(),
        status.lag(),
        storedMs.isEmpty() ? null : (Long) ageMs(storedMs, nowMs),
        status.inFlight(),
        status.retrying(),
        status.owner().orElse(null),
        status.blocker().map(it -> new BlockingMessage(it.offset(), it.failures())).orElse(null),
        null);
  }

  private List<String> members(String group) {
    return brokers.current().groups().members(group);
  }

  private GroupDirectory directory() {
    return brokers.current().operations().groups();
  }
}
