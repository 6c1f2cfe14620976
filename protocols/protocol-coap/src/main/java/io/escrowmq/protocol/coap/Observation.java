package io.escrowmq.protocol.coap;

import io.escrowmq.device.topics.Attachment;
import io.escrowmq.device.topics.Hello;
import io.escrowmq.device.topics.Link;
import io.escrowmq.device.topics.Peer;
import io.escrowmq.device.topics.Wish;
import io.escrowmq.device.topics.messages.Filter;
import io.escrowmq.device.topics.messages.Outgoing;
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

/**
 * One client's observation of one path, implemented as a session with one QoS 0 filter. An unconfirmed notification is replaced by a newer one, so the client eventually receives the latest message. Thread-safe.
 */
final class Observation extends CoapResource implements Link {

  /**
   * The lifetime is limited because a lost observer of an idle path cannot be detected otherwise.
   */
  private static final Duration LONGEST = Duration.ofDays(1);

  private static final int SEQUENCE_BITS = 0xFF_FFFF;

  private final CoapNode node;
  private final Peer peer;
  private final String observed;
  private final Exchange exchange;
  private final AtomicInteger sequence;
  private final long beganNanos;
  private final CompletableFuture<Attachment> session = new CompletableFuture<>();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  /**
   * Creates the observation without starting it.
   * @param sequence shared by all observations, so that the sequence numbers continue when one observation replaces another
   */
  Observation(CoapNode node, Peer peer, String path, Exchange exchange, AtomicInteger sequence) {
    super("observation");
    this.node = node;
    this.peer = peer;
    this.observed = path;
    this.exchange = exchange;
    this.sequence = sequence;
    this.beganNanos = node.time().nanos();
    setObservable(true);
    setObserveType(CoAP.Type.CON);
    var _ = session.thenAcceptBoth(ended, (attachment, _) -> attachment.leave(0, false));
  }

  CompletionStage<Boolean> ended() {
    return ended;
  }

  /**
   * Subscribes before reading the retained message, so that no message is missed in between.
   */
  @Override
  public void handleRequest(Exchange first) {
    Wish wish = new Wish(new Filter(observed, 0, false, false, 0), Wish.Retained.NEVER);
    var _ =
        node.topics()
            .attach(new Hello(peer, true, 0, 1, Optional.empty()), this)
            .thenCompose(attachment -> {
              session.complete(attachment);
              return attachment.subscribe(List.of(wish));
            })
            .thenAcceptAsync(answers -> greet(answers.getFirst()), node.blocking())
            .exceptionally(failure -> {
              finish(node.refusal(peer, failure));
              return null;
            });
  }

  private void greet(Wish.Answer answer) {
    if (answer.refusal().isPresent()) {
      throw answer.refusal().get();
    }
    notify(
        node.topics()
            .retained(peer.caller(), observed)
            .filter(Answers::fits)
            .map(message -> Answers.of(CoAP.ResponseCode.CONTENT, message))
            .orElseGet(() -> new Response(CoAP.ResponseCode.CONTENT)));
    session.join().proceed();
  }

  private void notify(Response response) {
    if (!ended.isDone()) {
      response.getOptions().setMaxAge(LONGEST.toSeconds());
      exchange.sendResponse(response);
    }
  }

  /**
   * Sends a final error response, which also ends the observation for the client.
   */
  private void finish(Response last) {
    if (ended.complete(true)) {
      ObserveRelation relation = exchange.getRelation();
      last.addMessageObserver(
          new MessageObserverAdapter() {
            @Override
            public void onTransferComplete() {
              relation.cancel();
            }
          });
      exchange.sendResponse(last);
    }
  }

  /**
   * Ends the observation if it was cancelled or has reached its maximum lifetime. Called periodically.
   */
  void look() {
    ObserveRelation relation = exchange.getRelation();
    if (relation != null && relation.isCanceled()) {
      ended.complete(true);
    } else if (node.time().nanos() - beganNanos > LONGEST.toNanos()) {
      end(Ending.BEYOND_A_LIMIT, "an observation lasts a day");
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
  public boolean takes(Outgoing message) {
    return Answers.fits(message.publication());
  }

  @Override
  public void send(Outgoing message) {
    notify(Answers.of(CoAP.ResponseCode.CONTENT, message.publication()));
  }

  @Override
  public void release(int packetId) {
    throw new IllegalStateException("an observation has no messages with QoS 2");
  }

  @Override
  public void end(Ending why, String text) {
    finish(
        Answers.text(
            why == Ending.NOT_AUTHORIZED
                ? CoAP.ResponseCode.UNAUTHORIZED
                : CoAP.ResponseCode.SERVICE_UNAVAILABLE,
            text + ". Observe again."));
  }
}
