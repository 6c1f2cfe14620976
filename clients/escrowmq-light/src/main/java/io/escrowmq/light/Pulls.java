package io.escrowmq.light;

import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.QueueName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A message source that pulls from the queues assigned to this member, or from all queues for a broadcast.
 */
final class Pulls implements Source, Member.Watcher {

  /**
   * The tolerated clock skew between client and broker.
   */
  private static final long MARGIN_MS = 60_000;

  private final Session session;
  private final Workers workers;
  private final Member member;
  private final String owner;
  private final Claim.Place sinceTheStart;

  /**
   * The assigned queues by topic.
   */
  private final Map<String, List<QueueName>> shares = new ConcurrentHashMap<>();

  /**
   * A queue gets a new reader only after the previous reader has ended.
   */
  private final Map<QueueName, QueueReader> readers = new ConcurrentHashMap<>();

  /**
   * The readers that are waiting for the workers to have capacity.
   */
  private final Queue<QueueReader> resting = new ConcurrentLinkedQueue<>();

  /**
   * The position at which a broadcast resumes in each queue. Brokers do not store broadcast offsets.
   */
  private final Map<QueueName, Claim.Place> places = new ConcurrentHashMap<>();

  Pulls(Session session, Workers workers) {
    this.session = session;
    this.workers = workers;
    this.sinceTheStart = new Claim.Place(Group.NO_OFFSET, session.clock().nowMs() - MARGIN_MS);
    this.owner = session.clientId() + "#" + session.ids().next();
    this.member = new Member(session, workers.listening().group(), this);
  }

  @Override
  public void shared(String topic, List<QueueName> all, List<QueueName> mine) {
    // A queue that appears later may be new and contain messages sent since this member started.
    Claim.Place start = shares.containsKey(topic) ? sinceTheStart : Claim.Place.END;
    all.forEach(queue -> places.putIfAbsent(queue, start));
    shares.put(topic, mine);
    for (QueueReader reader : readers.values()) {
      if (reader.queue().topic().equals(topic) && !mine.contains(reader.queue())) {
        reader.handOver();
      }
    }
    takeUp();
  }

  private void takeUp() {
    for (List<QueueName> share : shares.values()) {
      for (QueueName queue : share) {
        if (!workers.isClosing() && !readers.containsKey(queue)) {
          takeUp(queue);
        }
      }
    }
  }

  private void takeUp(QueueName queue) {
    QueueReader reader =
        new QueueReader(
            session, workers, new Claim(session, workers.listening(), queue, owner), resting::add);
    if (readers.putIfAbsent(queue, reader) == null) {
      reader.start(places.getOrDefault(queue, Claim.Place.END));
      Futures.then(
          reader.ended(),
          (offset, failure) -> {
            if (offset != null && offset != Group.NO_OFFSET) {
              places.put(queue, new Claim.Place(offset, 0));
            }
            readers.remove(queue);
          });
      if (workers.isClosing() || !shares.getOrDefault(queue.topic(), List.of()).contains(queue)) {
        reader.handOver(); // the assignment changed or closing began in the meantime
      }
    }
  }

  @Override
  public void moved(QueueName queue, long offset) {
    QueueReader reader = readers.get(queue);
    if (reader != null) {
      reader.moveTo(offset);
    }
  }

  @Override
  public void care(long nowNanos) {
    member.care(nowNanos);
    readers.values().forEach(reader -> reader.care(nowNanos));
    takeUp();
    resume();
  }

  @Override
  public void resume() {
    while (!resting.isEmpty() && workers.wanted() > 0) {
      QueueReader reader = resting.poll();
      if (reader != null) {
        reader.pull();
      }
    }
  }

  @Override
  public boolean hasStarted() {
    Group group = workers.listening().group();
    return group.selections().stream().allMatch(it -> shares.containsKey(it.topic()))
        && (group.manner() != Group.Manner.BROADCAST
            || shares.values().stream()
                .flatMap(List::stream)
                .map(readers::get)
                .allMatch(it -> it != null && it.hasStarted()));
  }

  @Override
  public Optional<ClientException> trouble() {
    return member
        .trouble()
        .or(() -> readers.values().stream().flatMap(it -> it.trouble().stream()).findFirst());
  }

  @Override
  public void beginToClose() {
    member.willLeave();
    readers.values().forEach(QueueReader::close);
  }

  /**
   * Commits the offsets first, because the other members take over the queues as soon as this member has left.
   */
  @Override
  public CompletableFuture<?> leave() {
    List<QueueReader> all = List.copyOf(readers.values());
    all.forEach(QueueReader::end);
    return Futures.allEnded(all.stream().map(QueueReader::ended).toList())
        .thenCompose(ended -> member.leave());
  }
}
