package io.escrowmq.device.topics;

import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.clients.SubscribeRequest;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DeviceServices;
import io.escrowmq.spi.protocol.QuotaLimiter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A connection's handle on its session, valid until the connection closes or another connection
 * takes the session over. Thread-safe; no method blocks. Stages fail with a {@link
 * BrokerException}.
 */
public final class SessionHandle {

  /**
   * The maximum number of this connection's tasks in the queue of the session event loop. Only a
   * client that acknowledges messages which it was never sent can exceed it.
   */
  private static final int MAX_PENDING_TASKS = 10_000;

  private final SessionEventLoop sessionEventLoop;
  private final SessionContext context;
  private final ConnectedSession session;
  private final SubscriptionValidator subscriptionValidator;
  private final boolean resumed;
  private final AtomicInteger pendingTasks = new AtomicInteger();

  /**
   * The packet ids of QoS 2 messages that are stored but not yet released. Used only if the session
   * is not persistent.
   */
  private final BitSet received = new BitSet(0);

  /**
   * The buffer of {@link #publishBuffered}; null until its first use. All later messages pass
   * through the buffer too, so that they stay in order.
   */
  private DeviceServices.@Nullable WriteBuffer writeBuffer;

  private boolean fenced;

  SessionHandle(
      SessionEventLoop sessionEventLoop,
      ConnectedSession session,
      SubscriptionValidator subscriptionValidator,
      boolean resumed) {
    this.sessionEventLoop = sessionEventLoop;
    this.context = sessionEventLoop.sessionContext;
    this.session = session;
    this.subscriptionValidator = subscriptionValidator;
    this.resumed = resumed;
  }

  /** Returns whether this connection has resumed an existing session. */
  public boolean isResumed() {
    return resumed;
  }

  /**
   * Rejects all further writes of this connection, so that the next connection sees every write
   * that this one made.
   */
  synchronized void fence() {
    fenced = true;
  }

  /** Counts a message against the quotas; call before the message is published. */
  public QuotaLimiter.SendPermit reserveSend(String topic, long bytes) {
    return context.quotas().reserveSend(session.identity.key().user(), topic, bytes);
  }

  /**
   * Stores a message. A QoS 2 message is stored only once, however often the client sends it before
   * {@link #release}.
   *
   * @return false if the message is such a duplicate
   */
  public synchronized CompletionStage<Boolean> publish(DeviceMessage message, int packetId) {
    if (fenced) {
      return sessionLost();
    }
    List<Mutation> rows = List.of();
    if (message.qos() == 2 && session.identity.stored()) {
      rows = context.receivedIds().add(keyOf(packetId), message);
    } else if (message.qos() == 2) {
      if (received.get(packetId)) {
        return CompletableFuture.completedFuture(false);
      }
      received.set(packetId);
    }
    DeviceServices.WriteBuffer buffer = writeBuffer;
    return context.publish(
        session.identity.clientIdentity(),
        session.identity.publisherId(),
        message,
        rows,
        (caller, send) ->
            buffer == null
                ? context.services().publish(caller, send)
                : buffer.publishNow(caller, send));
  }

  /**
   * Stores a message of QoS 0 or 1 together with other clients' messages, no later than the next
   * {@link DeviceTopics#flush}.
   */
  public synchronized CompletionStage<Boolean> publishBuffered(DeviceMessage message) {
    if (writeBuffer == null) {
      writeBuffer = context.services().writeBuffer().forConnection();
    }
    return fenced
        ? sessionLost()
        : context.publish(
            session.identity.clientIdentity(),
            session.identity.publisherId(),
            message,
            List.of(),
            writeBuffer);
  }

  /**
   * Releases the packet id of a QoS 2 message, so that the next message with this id is treated as
   * new.
   */
  public synchronized CompletionStage<Boolean> release(int packetId) {
    if (fenced) {
      return sessionLost();
    }
    received.clear(packetId);
    return session.identity.stored()
        ? context.services().rows().write(context.receivedIds().release(keyOf(packetId)))
        : CompletableFuture.completedFuture(true);
  }

  /**
   * Returns whether a topic exists. A message for a missing topic is stored only after the topic
   * has been created.
   */
  public boolean exists(String topic) {
    return context.services().log().queues(topic) > 0;
  }

  private Bytes keyOf(int packetId) {
    ConnectedSession.Identity identity = session.identity;
    return Bytes.wrap(identity.key().childKey(identity.incarnation()).int16(packetId).toArray());
  }

  private static <T> CompletionStage<T> sessionLost() {
    return CompletableFuture.failedFuture(
        BrokerFailures.notServing("this connection has lost its session"));
  }

  /**
   * Resumes delivery, after the client has been sent the response to its connect or subscribe
   * request.
   */
  public void resumeDelivery() {
    submit(session::resumeDelivery);
  }

  /**
   * Adds filters, which receive every message that is stored after the response to this request.
   * Delivery to the client is paused until {@link #resumeDelivery}.
   *
   * @return one result for each request
   */
  public CompletionStage<List<SubscribeRequest.Result>> subscribe(List<SubscribeRequest> requests) {
    return subscriptionValidator
        .validate(
            session.identity.clientIdentity(),
            requests,
            refusals ->
                context
                    .sessionTaskQueue()
                    .submit(future -> {
                      requireAttached();
                      future.complete(
                          sessionEventLoop.subscriptions.checkLimits(session, requests, refusals));
                    }))
        .thenCompose(refusals ->
            change(() -> {
              Map<String, SubscriptionBacklog> backlogs = new HashMap<>();
              return IntStream.range(0, requests.size())
                  .mapToObj(i ->
                      refusals
                          .get(i)
                          .map(SubscribeRequest.Result::refused)
                          .orElseGet(() ->
                              sessionEventLoop.subscriptions.subscribe(
                                  session, requests.get(i), backlogs)))
                  .toList();
            }));
  }

  /** Removes filters by their text, and returns for each filter whether it existed. */
  public CompletionStage<List<Boolean>> unsubscribe(List<String> filters) {
    return change(() ->
        filters.stream()
            .map(it -> sessionEventLoop.subscriptions.unsubscribe(session, it))
            .toList());
  }

  private void requireAttached() {
    if (!session.isAttached()) {
      throw BrokerFailures.notServing("this connection has lost its session");
    }
  }

  private <T> CompletionStage<T> change(Supplier<T> change) {
    return context
        .sessionTaskQueue()
        .submit(future -> {
          requireAttached();
          T result = change.get();
          session.emitWhenDurable(ConnectedSession.MIN_PACKET_BYTES, () -> future.complete(result));
        });
  }

  /** Records that the client has acknowledged a QoS 1 message (PUBACK in MQTT). */
  public void acknowledged(int packetId) {
    enqueue(() -> sessionEventLoop.sessionDispatcher.acknowledged(session, packetId, 1));
    // isAwaited is read after the task is queued, so that no wake-up is lost. If the event loop
    // starts to await acknowledgements later, the task is already in its queue.
    if (session.inFlightMessages.isAwaited()) {
      context.sessionTaskQueue().wakeUp();
    }
  }

  /**
   * Records that the client has received a QoS 2 message (PUBREC in MQTT).
   *
   * @param accepted false if the client rejects the message and expects no release
   */
  public void received(int packetId, boolean accepted) {
    submit(() -> {
      if (accepted) {
        sessionEventLoop.sessionDispatcher.received(session, packetId);
      } else {
        sessionEventLoop.sessionDispatcher.acknowledged(session, packetId, 2);
      }
    });
  }

  /** Records that the client has released the packet id of a QoS 2 message (PUBCOMP in MQTT). */
  public void completed(int packetId) {
    submit(() -> sessionEventLoop.sessionDispatcher.completed(session, packetId));
  }

  /**
   * Signals that the connection can accept messages again. See {@link DeviceConnection#hasRoom}.
   */
  public void onWritable() {
    submit(session::wake);
  }

  private void submit(Runnable task) {
    enqueue(task);
    context.sessionTaskQueue().wakeUp();
  }

  private void enqueue(Runnable task) {
    if (pendingTasks.incrementAndGet() > MAX_PENDING_TASKS) {
      session.deviceConnection.disconnect(
          DeviceConnection.DisconnectReason.LIMIT_EXCEEDED,
          "the client sent more acknowledgements than it was sent messages");
      return;
    }
    context
        .sessionTaskQueue()
        .executeLater(() -> {
          pendingTasks.decrementAndGet();
          if (session.isAttached()) {
            task.run();
          }
        });
  }

  /**
   * Detaches the session after its connection has closed.
   *
   * @param expirySeconds how long the session is kept
   * @param publishWill whether the will is to be published
   */
  public void detach(long expirySeconds, boolean publishWill) {
    context
        .sessionTaskQueue()
        .execute(
            () -> sessionEventLoop.sessionLifecycle.detach(session, expirySeconds, publishWill));
  }
}
