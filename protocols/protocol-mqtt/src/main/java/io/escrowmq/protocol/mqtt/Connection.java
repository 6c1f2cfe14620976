package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.Attachment;
import io.escrowmq.device.topics.Hello;
import io.escrowmq.device.topics.Link;
import io.escrowmq.device.topics.Refusals;
import io.escrowmq.device.topics.Wish;
import io.escrowmq.protocol.mqtt.wire.Packet;
import io.escrowmq.protocol.mqtt.wire.PacketWriter;
import io.escrowmq.protocol.mqtt.wire.Reason;
import io.escrowmq.protocol.mqtt.wire.Violation;
import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.security.Caller;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import java.io.IOException;
import java.net.http.WebSocketHandshakeException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one client connection, from CONNECT to close. Packets are processed in order: while a packet waits for the session, later packets are queued and reading is suspended. Confined to the event loop, unless a method says otherwise.
 */
final class Connection extends ChannelInboundHandlerAdapter {

  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);
  private static final byte[] NOTHING = {};

  private final MqttNode node;
  private final Channel channel;
  private final Client client;
  private final Outlet outlet;

  /**
   * The packets that wait to be processed; at most those of one read cycle.
   */
  private final Deque<Packet> backlog = new ArrayDeque<>(2);

  private @Nullable Connected connected;
  private boolean waiting;
  private boolean ended;

  /**
   * The state of a connection that has been accepted.
   */
  private record Connected(Attachment session, Publishing publishing, long expirySeconds) {}

  Connection(MqttNode node, Channel channel, Client client) {
    this.node = node;
    this.channel = channel;
    this.client = client;
    this.outlet = new Outlet(node, channel, this);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object packet) {
    backlog.add((Packet) packet);
    advance();
  }

  /**
   * Packets received before the close are still processed, because a client need not wait for responses before it closes.
   */
  @Override
  public void channelInactive(ChannelHandlerContext context) {
    channelRead(context, new Packet.Closed());
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    Throwable cause =
        failure instanceof DecoderException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (cause instanceof SSLException) {
      node.faults()
          .report(
              PeerFaults.Kind.TLS, client.address, cause.getClass().getSimpleName() + " in TLS");
    } else if (failure instanceof DecoderException
        || failure instanceof WebSocketHandshakeException) {
      node.traffic().count(TrafficMetric.CONNECTIONS_MALFORMED_CLOSED_TOTAL);
      node.faults().report(PeerFaults.Kind.MALFORMED, client.address, failure.getMessage());
    } else if (!(cause instanceof IOException)) {
      LOG.error("Unexpected failure on the connection of {}", client.address, failure);
    }
    var _ = context.close();
  }

  /**
   * Runs a task asynchronously on the event loop. Thread-safe.
   */
  void soon(Runnable task) {
    try {
      channel.eventLoop().execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug("The listener has stopped, which closed the connection of {}", client.address);
    }
  }

  /**
   * Processes as many queued packets as possible.
   */
  void advance() {
    while (!ended && !waiting && !backlog.isEmpty() && hasRoomFor(backlog.getFirst())) {
      try {
        handle(backlog.removeFirst());
      } catch (Violation e) {
        violated(e);
      }
    }
    if (ended) {
      backlog.clear();
    }
    if (backlog.isEmpty() && !channel.config().isAutoRead()) {
      Optional.ofNullable(channel.pipeline().get(Intake.class)).ifPresent(Intake::caughtUp);
    }
    channel.config().setAutoRead(backlog.isEmpty());
  }

  boolean hasBacklog() {
    return !backlog.isEmpty();
  }

  /**
   * Returns whether the packet can be processed. No packet is processed after a failed publish, so that the client's retry preserves the order.
   */
  private boolean hasRoomFor(Packet packet) {
    if (connected != null && connected.publishing().hasFailed()) {
      return false;
    }
    boolean writes = packet instanceof Packet.Publish || packet instanceof Packet.Release;
    return outlet.takesAnswers()
        && (!writes || connected == null || connected.publishing().hasRoom());
  }

  private void handle(Packet packet) {
    switch (packet) {
      case Packet.Connect it -> connect(it);
      case Packet.Publish it -> connected().publishing().publish(it);
      case Packet.Release it -> connected().publishing().release(it.packetId());
      case Packet.Acknowledged it -> connected().session().acknowledged(it.packetId());
      case Packet.Received it -> connected().session().received(it.packetId(), it.accepted());
      case Packet.Completed it -> connected().session().completed(it.packetId());
      case Packet.Subscribe it ->
          await(connected().session().subscribe(it.wishes()), answers -> subscribed(it, answers));
      case Packet.Unsubscribe it ->
          await(
              connected().session().unsubscribe(it.filters()),
              existed -> outlet.answer(outlet.writer().unsubscribed(it.packetId(), existed)));
      case Packet.Ping _ -> outlet.answer(PacketWriter.pong());
      case Packet.Disconnect it -> disconnect(it);
      case Packet.Broken it -> {
        if (connected == null) {
          outlet.writeWith(PacketWriter.of(it.version()));
        }
        violated(it.violation());
      }
      case Packet.Closed _ -> end(NOTHING, OptionalLong.empty(), true);
    }
  }

  private Connected connected() {
    return Objects.requireNonNull(connected, "the decoder accepts no packet before CONNECT");
  }

  private <T> void await(CompletionStage<T> stage, Consumer<T> then) {
    waiting = true;
    var _ =
        stage.whenCompleteAsync(
            (result, failure) -> {
              waiting = false;
              if (failure == null) {
                then.accept(result);
              } else {
                failed(failure);
              }
              advance();
            },
            this::soon);
  }

  private void connect(Packet.Connect connect) {
    Packet.Terms terms = connect.terms();
    outlet.writeWith(
        new PacketWriter(connect.version(), terms.mostPacketBytes(), terms.wantsReasons()));
    Hello hello = node.admission().admit(connect, client.address);
    client.caller = hello.peer().caller();
    await(node.topics().attach(hello, outlet), session -> welcome(connect, hello, session));
  }

  private void welcome(Packet.Connect connect, Hello hello, Attachment session) {
    long expiry = hello.expirySeconds();
    if (ended) {
      session.leave(expiry, true);
      return;
    }
    connected = new Connected(session, new Publishing(node, this, outlet, session), expiry);
    client.heardNanos = node.time().nanos();
    client.silenceNanos = TimeUnit.MILLISECONDS.toNanos(connect.keepAliveSeconds() * 1_500L);
    outlet.answer(
        outlet
            .writer()
            .connected(
                new PacketWriter.Welcome(
                    session.isResumed(),
                    connect.clientId().isEmpty() ? hello.peer().clientId() : "",
                    expiry < connect.terms().expirySeconds()
                        ? OptionalLong.of(expiry)
                        : OptionalLong.empty(),
                    Publishing.WINDOW,
                    node.settings().limits().packetBytes(),
                    Publishing.ALIASES)));
    session.proceed();
  }

  private void subscribed(Packet.Subscribe packet, List<Wish.Answer> answers) {
    Optional<BrokerException> first =
        answers.stream().flatMap(it -> it.refusal().stream()).findFirst();
    first.ifPresent(this::report);
    List<Integer> codes =
        answers.stream()
            .map(it -> it.refusal().map(why -> Reasons.ofFilter(why).code()).orElse(it.qos()))
            .toList();
    outlet.answer(
        outlet
            .writer()
            .subscribed(packet.packetId(), codes, first.map(BrokerException::describe).orElse("")));
    connected().session().proceed();
  }

  private void disconnect(Packet.Disconnect packet) {
    if (connected().expirySeconds() == 0 && packet.expirySeconds().orElse(0) > 0) {
      throw Violation.protocol("a session that began without an expiry cannot set one in DISCONNECT");
    }
    end(NOTHING, packet.expirySeconds(), packet.keepsWill());
  }

  void roomAgain() {
    if (connected != null) {
      connected.session().roomAgain();
    }
  }

  /**
   * Logs a rejection; MQTT 3.1.1 cannot report the reason to the client. Thread-safe.
   */
  void report(BrokerException refusal) {
    node.faults().report(PeerFaults.Kind.ACCESS, client.address, refusal.describe());
  }

  /**
   * Closes the connection because a request of the client has failed.
   */
  void failed(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (cause instanceof Violation violation) {
      violated(violation);
    } else {
      BrokerException refusal = Refusals.of(cause);
      violated(
          new Violation(
              connected == null ? Reasons.ofConnect(refusal) : Reasons.ofTrouble(refusal),
              refusal.describe()));
    }
  }

  /**
   * Logs the violation and closes the connection.
   */
  void violated(Violation violation) {
    if (ended) {
      return;
    }
    PeerFaults.Kind kind =
        switch (violation.reason()) {
          case NOT_AUTHORIZED, BAD_LOGIN, CONNECTION_RATE_EXCEEDED -> PeerFaults.Kind.ACCESS;
          case BUSY, QUOTA_EXCEEDED, UNAVAILABLE, UNSPECIFIED -> PeerFaults.Kind.LIMIT;
          default -> PeerFaults.Kind.MALFORMED;
        };
    if (kind == PeerFaults.Kind.MALFORMED) {
      node.traffic().count(TrafficMetric.CONNECTIONS_MALFORMED_CLOSED_TOTAL);
    } else if (kind == PeerFaults.Kind.ACCESS && connected == null) {
      node.traffic().count(TrafficMetric.LOGINS_REFUSED_TOTAL);
    }
    node.faults().report(kind, client.address, violation.text());
    end(violation.reason(), violation.text());
  }

  /**
   * Closes the connection at the request of its session. Thread-safe.
   */
  void dismissed(Link.Ending why, String text) {
    if (why == Link.Ending.TAKEN_OVER || why == Link.Ending.BY_OPERATOR) {
      endSoon(Reasons.of(why), text);
    } else {
      soon(() -> violated(new Violation(Reasons.of(why), text)));
    }
  }

  /**
   * Closes the connection for a reason that is not the client's fault. Thread-safe.
   */
  void endSoon(Reason reason, String text) {
    soon(() -> end(connected == null ? Reason.UNAVAILABLE : reason, text));
  }

  private void end(Reason reason, String text) {
    PacketWriter writer = outlet.writer();
    boolean asked = client.isKnown() || reason != Reason.UNAVAILABLE;
    byte[] last =
        connected != null
            ? writer.disconnect(reason, text)
            : asked ? writer.refused(reason, text) : NOTHING;
    end(last, OptionalLong.empty(), true);
  }

  private void end(byte[] last, OptionalLong expirySeconds, boolean vanished) {
    if (ended) {
      return;
    }
    ended = true;
    if (connected != null) {
      long wanted = expirySeconds.orElse(connected.expirySeconds());
      connected.session().leave(Math.min(wanted, node.admission().mostExpirySeconds()), vanished);
    }
    outlet.close(last);
  }

  /**
   * Closes the connection if it is idle, its user is no longer valid, or it is stalled while memory is exhausted. Called once a second, on any thread.
   */
  void look(long nowNanos) {
    long silence = client.silenceNanos;
    Caller caller = client.caller;
    if (silence < 0
        ? nowNanos - client.beganNanos > node.settings().limits().connect().toNanos()
        : silence > 0 && nowNanos - client.heardNanos > silence) {
      soon(this::silent);
    } else if (caller != null && !node.topics().rights().isKnown(caller)) {
      dismissed(
          Link.Ending.NOT_AUTHORIZED, "the user was deleted or disabled, or its secret has changed");
    } else if (outlet.isInTheWay()) {
      node.traffic().count(TrafficMetric.CONNECTIONS_UNREAD_CLOSED_TOTAL);
      node.faults()
          .report(
              PeerFaults.Kind.LIMIT,
              client.address,
              "it is not reading its messages, and other connections are waiting for memory ("
                  + MqttSettings.PREFIX
                  + ".max-unsent-size)");
      var _ = channel.close();
    }
  }

  private void silent() {
    if (connected != null && !backlog.isEmpty() && outlet.takesAnswers()) {
      // The client is not idle: the server has suspended reading.
      client.heardNanos = node.time().nanos();
    } else if (!ended) {
      node.traffic().count(TrafficMetric.CONNECTIONS_IDLE_CLOSED_TOTAL);
      end(
          connected == null ? Reason.UNAVAILABLE : Reason.KEEP_ALIVE_TIMEOUT,
          "the client was idle for too long");
    }
  }
}
