package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Publication;
import io.escrowmq.device.topics.rows.DeviceTable;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A connection's hold on its session, until it leaves or another connection takes the session over.
 * Thread-safe; no method blocks. Stages fail with a {@link BrokerException}.
 */
public final class Attachment {

  /** A client that keeps to its window never has so many words waiting for the hub. */
  private static final int MOST_WAITING = 10_000;

  private static final Bytes RECEIVED = Bytes.of((byte) 1);

  private final Hub hub;
  private final Session session;
  private final Vetting vetting;
  private final boolean resumed;
  private final AtomicInteger waiting = new AtomicInteger();

  /** The ids of QoS 2 messages that are stored and not released, where they have no rows. */
  private final BitSet received = new BitSet(0);

  private boolean fenced;

  Attachment(Hub hub, Session session, Vetting vetting, boolean resumed) {
    this.hub = hub;
    this.session = session;
    this.vetting = vetting;
    this.resumed = resumed;
  }

  /** Whether the session was there before this connection. */
  public boolean isResumed() {
    return resumed;
  }

  /** From now on nothing of this connection reaches the store: the next one finds all it did. */
  synchronized void fence() {
    fenced = true;
  }

  /**
   * Stores a message. One with QoS 2 is stored once, however often it comes before {@link
   * #release}.
   *
   * @return false for such a repetition
   */
  public synchronized CompletionStage<Boolean> publish(Publication message, int packetId) {
    if (fenced) {
      return gone();
    }
    List<Mutation> rows = List.of();
    if (message.qos() == 2 && session.identity.stored()) {
      String table = DeviceTable.RECEIVED.table();
      Bytes key = keyOf(packetId);
      rows =
          List.of(
              new Mutation.Require(table, key, Mutation.Require.ABSENT),
              new Mutation.Put(table, key, RECEIVED));
    } else if (message.qos() == 2) {
      if (received.get(packetId)) {
        return CompletableFuture.completedFuture(false);
      }
      received.set(packetId);
    }
    return hub.world.publish(session.identity.peer(), session.identity.mark(), message, rows);
  }

  /** Forgets the id of a QoS 2 message: the next message with it is a new one. */
  public synchronized CompletionStage<Boolean> release(int packetId) {
    if (fenced) {
      return gone();
    }
    received.clear(packetId);
    return session.identity.stored()
        ? hub.world
            .services()
            .rows()
            .write(List.of(new Mutation.Delete(DeviceTable.RECEIVED.table(), keyOf(packetId))))
        : CompletableFuture.completedFuture(true);
  }

  private Bytes keyOf(int packetId) {
    Session.Identity identity = session.identity;
    return Bytes.wrap(identity.key().below(identity.incarnation()).int16(packetId).toArray());
  }

  private static <T> CompletionStage<T> gone() {
    return CompletableFuture.failedFuture(
        Refusals.notServing("this connection has lost its session"));
  }

  /**
   * The client was told that it is connected, or what became of its filters: messages may follow.
   */
  public void proceed() {
    tell(session::proceed);
  }

  /**
   * Adds filters, which get every message that is stored after the answer. Until {@link #proceed}
   * the client is sent nothing.
   *
   * @return one answer for each wish
   */
  public CompletionStage<List<Wish.Answer>> subscribe(List<Wish> wishes) {
    return vetting
        .refusals(session.identity.peer(), wishes)
        .thenCompose(refusals ->
            change(() ->
                IntStream.range(0, wishes.size())
                    .mapToObj(i ->
                        refusals
                            .get(i)
                            .map(Wish.Answer::refused)
                            .orElseGet(() -> hub.subscriptions.subscribe(session, wishes.get(i))))
                    .toList()));
  }

  /** Removes filters by their texts; says of each whether it was there. */
  public CompletionStage<List<Boolean>> unsubscribe(List<String> filters) {
    return change(
        () -> filters.stream().map(it -> hub.subscriptions.unsubscribe(session, it)).toList());
  }

  private <T> CompletionStage<T> change(Supplier<T> change) {
    return hub.world
        .mailbox()
        .ask(answer -> {
          if (!session.isAttached()) {
            throw Refusals.notServing("this connection has lost its session");
          }
          T result = change.get();
          session.sayDurably(Session.WORD_BYTES, () -> answer.complete(result));
        });
  }

  /** The client has a message with QoS 1. */
  public void acknowledged(int packetId) {
    tell(() -> hub.deliveries.acknowledged(session, packetId, 1));
  }

  /**
   * The client has a message with QoS 2.
   *
   * @param accepted false if it refuses it, and waits for no release
   */
  public void received(int packetId, boolean accepted) {
    tell(() -> {
      if (accepted) {
        hub.deliveries.received(session, packetId);
      } else {
        hub.deliveries.acknowledged(session, packetId, 2);
      }
    });
  }

  /** The client has released the id of a message with QoS 2. */
  public void completed(int packetId) {
    tell(() -> hub.deliveries.completed(session, packetId));
  }

  /** See {@link Link#hasRoom}. */
  public void roomAgain() {
    tell(session::wake);
  }

  private void tell(Runnable word) {
    if (waiting.incrementAndGet() > MOST_WAITING) {
      session.link.end(Link.Ending.BEYOND_A_LIMIT, "the client acknowledges more than it was sent");
      return;
    }
    hub.world
        .mailbox()
        .execute(() -> {
          waiting.decrementAndGet();
          if (session.isAttached()) {
            word.run();
          }
        });
  }

  /**
   * The connection has ended.
   *
   * @param expirySeconds for how long the session stays
   * @param vanished whether its will counts
   */
  public void leave(long expirySeconds, boolean vanished) {
    hub.world.mailbox().execute(() -> hub.sessions.leave(session, expirySeconds, vanished));
  }
}
