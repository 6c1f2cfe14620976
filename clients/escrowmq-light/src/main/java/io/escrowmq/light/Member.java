package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Json;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.Selection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains this client's membership in a consumer group and computes its queue assignment. Like official consumers, each member computes its own assignment from the sorted queues and the sorted member ids, so both kinds of client can be in one group. Thread-safe and non-blocking.
 */
final class Member {

  private static final Logger log = LoggerFactory.getLogger(Member.class);

  /**
   * A periodic rebalance covers lost change notifications.
   */
  private static final long ROUND_NANOS = TimeUnit.SECONDS.toNanos(20);

  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Session session;
  private final Group group;
  private final Watcher watcher;
  private final Map<String, TopicWatch> topics = new LinkedHashMap<>();

  /**
   * The readable queues in the latest route of each topic.
   */
  private final Map<String, List<QueueName>> queues = new ConcurrentHashMap<>();

  /**
   * The connection on which this member registered with each broker. A broker drops the member when that connection closes.
   */
  private final Map<Link, Connection> greeted = new ConcurrentHashMap<>();

  private final CompletableFuture<Boolean> gone = new CompletableFuture<>();
  private volatile boolean outdated;
  private volatile long dueNanos;
  private volatile @Nullable ClientException trouble;
  private volatile Stage stage = Stage.IN;

  /**
   * The rebalance in progress or, before the first rebalance, the departure of this client's previous member.
   */
  private volatile CompletableFuture<?> earlier;

  private enum Stage {
    IN,
    LEAVING,
    LEFT
  }

  /**
   * Receives assignments and offset resets. Must not block.
   */
  interface Watcher {

    /**
     * Called after each rebalance for each topic whose route lookup has completed.
     */
    void shared(String topic, List<QueueName> all, List<QueueName> mine);

    /**
     * Called when an operator has reset the group's offset.
     */
    default void moved(QueueName queue, long offset) {}
  }

  /**
   * Creates a member, which joins the group on the first call of {@link #care}.
   * @throws IllegalStateException if the client already has a member in the group that is not leaving
   */
  Member(Session session, Group group, Watcher watcher) {
    this.session = session;
    this.group = group;
    this.watcher = watcher;
    this.dueNanos = session.clock().nanos() + ROUND_NANOS;
    for (Selection selection : group.selections()) {
      String topic = selection.topic();
      topics.put(
          topic, new TopicWatch(session.routes(), group, topic, route -> routed(topic, route)));
    }
    this.earlier = Futures.DONE;
    if (!equals(
        session
            .members()
            .merge(
                group.name(),
                this,
                (former, next) -> former.stage == Stage.IN ? former : follow(former)))) {
      throw new IllegalStateException(
          "this client reads the queues of group "
              + group.name()
              + " already: close that subscription first, or name all topics in one");
    }
  }

  /**
   * Brokers know both members by the same client id, so the previous member must unregister first. A broadcast does not depend on registration.
   */
  private Member follow(Member former) {
    earlier = group.manner() == Group.Manner.BROADCAST ? Futures.DONE : former.gone;
    return this;
  }

  private void routed(String topic, Route route) {
    List<QueueName> all = route.readQueues(topic);
    if (!all.equals(queues.put(topic, all))) {
      shareAgain();
    }
  }

  void care(long nowNanos) {
    if (stays()) {
      runRound();
      topics.values().forEach(topic -> topic.care(nowNanos));
      if (nowNanos - dueNanos >= 0 || greeted.keySet().stream().anyMatch(this::hasForgotten)) {
        dueNanos = nowNanos + ROUND_NANOS;
        shareAgain();
      }
    }
  }

  private boolean hasForgotten(Link broker) {
    Connection now = broker.ready();
    if (now == null) {
      broker.search();
    }
    return now != null && !now.equals(greeted.get(broker)) && greeted.remove(broker) != null;
  }

  /**
   * Handles a broker's notification that the membership has changed or that the group's offsets were reset.
   */
  void told(Frame request) {
    if (request.code() == Codes.MEMBERS_CHANGED) {
      shareAgain();
    } else {
      for (Json entry : request.json().get("offsetTable").items()) {
        watcher.moved(QueueName.of(entry), Long.parseLong(entry.text()));
      }
    }
  }

  private void shareAgain() {
    outdated = true;
    runRound();
  }

  private void runRound() {
    CompletableFuture<Boolean> mine = new CompletableFuture<>();
    synchronized (this) {
      if (!outdated || !stays() || !earlier.isDone()) {
        return;
      }
      outdated = false;
      earlier = mine;
    }
    Futures.then(
        round(Map.copyOf(queues)),
        (done, failure) -> {
          ended(failure);
          mine.complete(true);
          runRound();
        });
  }

  private boolean stays() {
    return stage != Stage.LEFT;
  }

  /**
   * An unavailable broker does not prevent the assignment of the other brokers' queues.
   */
  private CompletableFuture<?> round(Map<String, List<QueueName>> all) {
    List<CompletableFuture<Link>> greetings = brokersOf(all).stream().map(this::greet).toList();
    return Futures.allEnded(greetings)
        .thenCompose(ended -> members(greetings))
        .thenAccept(members -> share(all, members))
        .thenRun(() -> greetings.forEach(CompletableFuture::join));
  }

  private CompletableFuture<Link> greet(Link broker) {
    Connection before = broker.ready();
    CompletableFuture<Frame> said = ask(broker, group.heartbeat(session.clientId()));
    for (Selection selection : group.selections()) {
      if (selection.isCondition() && !greeted.containsKey(broker)) {
        said = said.thenCompose(answer -> ask(broker, group.check(selection, session.clientId())));
      }
    }
    return said.thenApply(answer -> {
      Connection over = before == null ? broker.ready() : before;
      if (over != null && greeted.put(broker, over) == null) {
        topics.values().stream().filter(TopicWatch::isRetryTopic).forEach(TopicWatch::look);
      }
      return broker;
    });
  }

  private CompletableFuture<List<String>> members(List<CompletableFuture<Link>> greetings) {
    if (greetings.isEmpty() || group.manner() == Group.Manner.BROADCAST) {
      return CompletableFuture.completedFuture(List.of(session.clientId()));
    }
    return greetings.stream()
        .filter(greeting -> !greeting.isCompletedExceptionally())
        .findFirst()
        .orElse(greetings.get(0))
        .thenCompose(broker -> ask(broker, group.members()))
        .thenApply(answer ->
            answer.json().get("consumerIdList").items().stream().map(Json::text).sorted().toList());
  }

  private void share(Map<String, List<QueueName>> all, List<String> members) {
    int self = members.indexOf(session.clientId());
    if (self < 0) { // the broker has restarted since the heartbeat
      throw new ClientException(
          ClientException.Kind.UNAVAILABLE,
          "the broker does not know this member of " + group + " yet");
    }
    if (stays()) {
      all.forEach(
          (topic, its) -> watcher.shared(topic, its, QueueName.share(its, self, members.size())));
    }
  }

  private void ended(@Nullable ClientException failure) {
    if (failure != null) {
      dueNanos = session.clock().nanos() + RETRY_NANOS;
      if (trouble == null && stays()) {
        log.warn("Rebalancing {} failed and will be retried: {}", group, failure.getMessage());
      }
    }
    trouble = failure;
  }

  private CompletableFuture<Frame> ask(Link broker, Request request) {
    return session.askBriefly(
        new Exchange.Ask(broker, request, "joining " + group, Set.of(), this::stays, true));
  }

  Optional<ClientException> trouble() {
    return topics.values().stream()
        .flatMap(topic -> topic.trouble().stream())
        .findFirst()
        .or(() -> Optional.ofNullable(trouble));
  }

  /**
   * Allows this client to create another member for the group. The new member joins after this one has left.
   */
  synchronized void willLeave() {
    stage = stays() ? Stage.LEAVING : Stage.LEFT;
  }

  /**
   * Leaves the group after the last heartbeat has completed. Does not wait for an unavailable broker.
   */
  CompletableFuture<?> leave() {
    synchronized (this) {
      if (!stays()) {
        return gone;
      }
      stage = Stage.LEFT;
    }
    Futures.then(
        earlier.thenCompose(
            ended -> Futures.allEnded(brokersOf(queues).stream().map(this::farewell).toList())),
        (said, failure) -> {
          session.members().remove(group.name(), this);
          gone.complete(true);
        });
    return gone;
  }

  private CompletableFuture<Frame> farewell(Link broker) {
    return session.farewell(broker, group.leaving(session.clientId()));
  }

  private List<Link> brokersOf(Map<String, List<QueueName>> all) {
    return all.values().stream()
        .flatMap(List::stream)
        .map(QueueName::broker)
        .distinct()
        .sorted()
        .map(session.routes().brokers()::named)
        .toList();
  }
}
