package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.SessionHandle;
import io.escrowmq.device.topics.clients.ClientIdentity;
import io.escrowmq.device.topics.clients.ConnectRequest;
import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.clients.SubscribeRequest;
import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.OutboundPublish;
import io.escrowmq.device.topics.messages.PublishProperties;
import io.escrowmq.device.topics.messages.TopicFilter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.eclipse.californium.core.CoapResource;
import org.eclipse.californium.core.coap.CoAP;
import org.eclipse.californium.core.coap.MessageObserverAdapter;
import org.eclipse.californium.core.coap.Response;
import org.eclipse.californium.core.network.Exchange;
import org.eclipse.californium.core.observe.ObserveRelation;
import org.jspecify.annotations.Nullable;

/**
 * One client's observation of one path, implemented as a session with one QoS 0 filter. An
 * unconfirmed notification is replaced by a newer one, so the client eventually receives the latest
 * message. Thread-safe.
 */
final class CoapObservation extends CoapResource implements DeviceConnection {

  /**
   * The maximum lifetime of an observation. Without a limit, the server would never notice that the
   * observer of a path without messages has disappeared.
   */
  private static final Duration MAX_LIFETIME = Duration.ofDays(1);

  /**
   * A client that gets no notification for this long registers again (RFC 7641, section 3.3.1), for
   * example after a server crash.
   */
  private static final Duration MAX_AGE = Duration.ofMinutes(5);

  /**
   * The last notification is repeated after this time, which leaves time for retransmissions within
   * {@link #MAX_AGE}.
   */
  private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(4);

  private static final int SEQUENCE_BITS = 0xFF_FFFF;

  private final CoapContext coapContext;
  private final ClientIdentity clientIdentity;
  private final String observed;
  private final Exchange exchange;
  private final AtomicInteger sequence;
  private final long beganNanos;
  private final CompletableFuture<SessionHandle> session = new CompletableFuture<>();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  /** The message of the last notification; null if that notification was empty. */
  private @Nullable DeviceMessage last;

  private boolean refreshes;
  private long notifiedNanos;

  /**
   * Creates the observation without starting it.
   *
   * @param sequence shared by all observations, so that the sequence numbers continue when one
   *     observation replaces another
   */
  CoapObservation(
      CoapContext coapContext,
      ClientIdentity clientIdentity,
      String path,
      Exchange exchange,
      AtomicInteger sequence) {
    super("observation");
    this.coapContext = coapContext;
    this.clientIdentity = clientIdentity;
    this.observed = path;
    this.exchange = exchange;
    this.sequence = sequence;
    this.beganNanos = coapContext.time().nanos();
    setObservable(true);
    setObserveType(CoAP.Type.CON);
    var _ = session.thenAcceptBoth(ended, (sessionHandle, _) -> sessionHandle.detach(0, false));
  }

  CompletionStage<Boolean> ended() {
    return ended;
  }

  /**
   * Starts the observation. The path is subscribed to before its retained message is read, so that
   * no message is missed in between.
   */
  @Override
  public void handleRequest(Exchange first) {
    SubscribeRequest request =
        new SubscribeRequest(
            new TopicFilter(observed, 0, false, false, 0), SubscribeRequest.RetainHandling.NEVER);
    var _ =
        coapContext
            .topics()
            .attach(new ConnectRequest(clientIdentity, true, 0, 1, Optional.empty()), this)
            .thenCompose(sessionHandle -> {
              session.complete(sessionHandle);
              return sessionHandle.subscribe(List.of(request));
            })
            .thenAcceptAsync(
                results -> sendInitialResponse(results.getFirst()), coapContext.blocking())
            .exceptionally(failure -> {
              finish(coapContext.errorResponse(clientIdentity, failure));
              return null;
            });
  }

  private void sendInitialResponse(SubscribeRequest.Result result) {
    if (result.refusal().isPresent()) {
      throw result.refusal().get();
    }
    notify(
        coapContext
            .topics()
            .retained(clientIdentity.caller(), observed)
            .filter(CoapResponses::fits)
            .orElse(null));
    session.join().resumeDelivery();
  }

  private synchronized void notify(@Nullable DeviceMessage message) {
    Response response =
        CoapOptions.accepted(
            exchange.getRequest(),
            message == null
                ? new Response(CoAP.ResponseCode.CONTENT)
                : CoapResponses.of(CoAP.ResponseCode.CONTENT, message));
    if (!response.isSuccess()) {
      finish(response);
    } else if (!ended.isDone()) {
      last = message;
      // A message with an expiry is not repeated, because it may have expired when the refresh is
      // due. The client gets no refresh, and registers again.
      refreshes =
          message == null
              || message.publishProperties().expirySeconds() == PublishProperties.NO_EXPIRY;
      notifiedNanos = coapContext.time().nanos();
      response.getOptions().setMaxAge(MAX_AGE.toSeconds());
      exchange.sendResponse(response);
    }
  }

  private synchronized void refreshIfDue() {
    if (refreshes && coapContext.time().nanos() - notifiedNanos >= REFRESH_INTERVAL.toNanos()) {
      if (coapContext.topics().rights().mayRead(clientIdentity.caller(), observed)) {
        notify(last);
      } else {
        disconnect(DisconnectReason.NOT_AUTHORIZED, "the user may no longer read this path");
      }
    }
  }

  /** Sends a final error response, which also ends the observation for the client. */
  private void finish(Response error) {
    if (ended.complete(true)) {
      ObserveRelation relation = exchange.getRelation();
      error.addMessageObserver(
          new MessageObserverAdapter() {
            @Override
            public void onTransferComplete() {
              relation.cancel();
            }
          });
      exchange.sendResponse(error);
    }
  }

  /**
   * Ends the observation if it was cancelled or has reached its maximum lifetime. Otherwise repeats
   * the last notification when due, so that the client need not register again. Called
   * periodically.
   */
  void checkExpiry() {
    ObserveRelation relation = exchange.getRelation();
    if (relation != null && relation.isCanceled()) {
      ended.complete(true);
    } else if (coapContext.time().nanos() - beganNanos > MAX_LIFETIME.toNanos()) {
      disconnect(
          DisconnectReason.LIMIT_EXCEEDED,
          "the observation has reached its maximum lifetime of one day");
    } else {
      refreshIfDue();
    }
  }

  @Override
  public int getNotificationSequenceNumber() {
    return sequence.incrementAndGet() & SEQUENCE_BITS;
  }

  @Override
  public void removeObserveRelation(ObserveRelation relation) {
    super.removeObserveRelation(relation);
    ended.complete(true);
  }

  @Override
  public boolean hasRoom() {
    return true;
  }

  @Override
  public boolean fits(OutboundPublish message) {
    return CoapResponses.fits(message.deviceMessage());
  }

  @Override
  public void send(OutboundPublish message) {
    notify(message.deviceMessage());
  }

  @Override
  public void release(int packetId) {
    throw new IllegalStateException("an observation has no messages with QoS 2");
  }

  @Override
  public void disconnect(DisconnectReason reason, String text) {
    finish(
        CoapResponses.text(
            reason == DisconnectReason.NOT_AUTHORIZED
                ? CoAP.ResponseCode.UNAUTHORIZED
                : CoAP.ResponseCode.SERVICE_UNAVAILABLE,
            text + ". Register the observation again."));
  }
}
