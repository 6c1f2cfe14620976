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
 * A connection's handle on its session, valid until the connection closes or another connection takes the session over. Thread-safe; no method blocks. Stages fail with a {@link BrokerException}.
 */
public final class Attachment {

  /**
   * A client that respects its in-flight window never has this many tasks queued for the session event loop.
   */
  private static final int MOST_WAITING = 10_000;

  private static final Bytes RECEIVED = Bytes.of((byte) 1);

  private final Hub hub;
  private final Session session;
  private final Vetting vetting;
  private final boolean resumed;
  private final AtomicInteger waiting = new AtomicInteger();

  /**
   * The packet ids of QoS 2 messages that are stored but not yet released. Used only if the session is not persistent.
   */
  private final BitSet received = new BitSet(0);

  private boolean fenced;

  Attachment(Hub hub, Session session, Vetting vetting, boolean resumed) {
    this.hub = hub;
    this.session = session;
    this.vetting = vetting;
    this.resumed = resumed;
  }

  /**
   * Returns whether the session existed before this connection.
   */
  public boolean isResumed() {
    return resumed;
  }

  /**
   * Rejects all further writes of this connection, so that the next connection sees every write that this one made.
   */
  synchronized void fence() {
    fenced = true;
  }

  /**
   * Stores a message. A QoS 2 message is stored only once, however often the client sends it before {@link #release}.
   * @return false if the message is such a duplicate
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

  /**
   * Releases the packet id of a QoS 2 message, so that the next message with this id is treated as new.
   */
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
   * Resumes delivery, after the client has been sent the response to its connect or subscribe request.
   */
  public void proceed() {
    tell(session::proceed);
  }

  /**
   * Adds filters, which receive every message that is stored after the response. Delivery to the client is paused until {@link #proceed}.
   * @return one result for each request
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

  /**
   * Removes filters by their text, and returns for each filter whether it existed.
   */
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

  /**
   * Records that the client has acknowledged a QoS 1 message.
   */
  public void acknowledged(int packetId) {
    tell(() -> hub.deliveries.acknowledged(session, packetId, 1));
  }

  /**
   * Records that the client has received a QoS 2 message.
   * @param accepted false if the client rejects the message and expects no release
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

  /**
   * Records that the client has released the packet id of a QoS 2 message.
   */
  public void completed(int packetId) {
    tell(() -> hub.deliveries.completed(session, packetId));
  }

  /**
   * Signals that the connection can accept messages again. See {@link Link#hasRoom}.
   */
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
   * Detaches the session after its connection has closed.
   * @param expirySeconds how long the session is kept
   * @param vanished whether the will is to be published
   */
  public void leave(long expirySeconds, boolean vanished) {
    hub.world.mailbox().execute(() -> hub.sessions.leave(session, expirySeconds, vanished));
  }
}
