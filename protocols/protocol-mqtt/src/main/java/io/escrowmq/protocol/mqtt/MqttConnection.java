package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.SessionHandle;
import io.escrowmq.device.topics.clients.ConnectRequest;
import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.device.topics.clients.SubscribeRequest;
import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.protocol.mqtt.wire.MqttException;
import io.escrowmq.protocol.mqtt.wire.MqttPacket;
import io.escrowmq.protocol.mqtt.wire.PacketWriter;
import io.escrowmq.protocol.mqtt.wire.ReasonCode;
import io.escrowmq.protocol.net.ClientCertificates;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceCluster;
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
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one client connection, from CONNECT to close. Packets are processed in order: while a
 * packet waits for the session, later packets are queued and reading is suspended. Confined to the
 * event loop, unless a method says otherwise.
 */
final class MqttConnection extends ChannelInboundHandlerAdapter {

  private static final Logger LOG = LoggerFactory.getLogger(MqttConnection.class);
  private static final byte[] NOTHING = {};

  private final MqttContext mqttContext;
  private final Channel channel;
  private final MqttClientState mqttClientState;
  private final MqttWriteQueue mqttWriteQueue;

  /** The packets that wait to be processed; at most those of one read cycle. */
  private final Deque<MqttPacket> backlog = new ArrayDeque<>(2);

  private @Nullable Connected connected;
  private boolean waiting;
  private boolean ended;

  /** The state of a connection that has been accepted. */
  private record Connected(
      SessionHandle session, PublishHandler publishHandler, long expirySeconds) {}

  MqttConnection(MqttContext mqttContext, Channel channel, MqttClientState mqttClientState) {
    this.mqttContext = mqttContext;
    this.channel = channel;
    this.mqttClientState = mqttClientState;
    this.mqttWriteQueue = new MqttWriteQueue(mqttContext, channel, this);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object packet) {
    backlog.add((MqttPacket) packet);
    processBacklog();
  }

  /**
   * Queues the close behind the packets that were received earlier. Those packets are still
   * processed, because a client need not wait for responses before it closes.
   */
  @Override
  public void channelInactive(ChannelHandlerContext context) {
    channelRead(context, new MqttPacket.Closed());
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    Throwable cause =
        failure instanceof DecoderException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (cause instanceof SSLException) {
      logFault(PeerFaultLog.Kind.TLS, cause.getClass().getSimpleName() + " in TLS");
    } else if (failure instanceof DecoderException
        || failure instanceof WebSocketHandshakeException) {
      mqttContext.traffic().count(TrafficMetric.CONNECTIONS_MALFORMED_CLOSED_TOTAL);
      logFault(PeerFaultLog.Kind.MALFORMED, failure.getMessage());
    } else if (!(cause instanceof IOException)) {
      LOG.error("Unexpected failure on the connection of {}", mqttClientState.address, failure);
    }
    var _ = context.close();
  }

  ScheduledExecutorService eventLoop() {
    return channel.eventLoop();
  }

  /** Runs a task asynchronously on the event loop. Thread-safe. */
  void runOnEventLoop(Runnable task) {
    try {
      channel.eventLoop().execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug(
          "The listener has stopped, which closed the connection of {}", mqttClientState.address);
    }
  }

  /** Processes as many queued packets as possible. */
  void processBacklog() {
    while (!ended && !waiting && !backlog.isEmpty() && hasRoomFor(backlog.getFirst())) {
      try {
        handle(backlog.removeFirst());
      } catch (MqttException e) {
        closeForViolation(e);
      }
    }
    if (ended) {
      backlog.clear();
    }
    if (backlog.isEmpty() && !channel.config().isAutoRead()) {
      Optional.ofNullable(channel.pipeline().get(InboundByteCounter.class))
          .ifPresent(InboundByteCounter::caughtUp);
    }
    channel.config().setAutoRead(backlog.isEmpty());
  }

  boolean hasBacklog() {
    return !backlog.isEmpty();
  }

  /**
   * Returns whether the packet can be processed now. After a failed publish no packet is processed,
   * because later messages would overtake the failed one, which the client resends on its next
   * connection.
   */
  private boolean hasRoomFor(MqttPacket packet) {
    if (connected != null && connected.publishHandler().hasFailed()) {
      return false;
    }
    return mqttWriteQueue.acceptsResponses()
        && (connected == null || connected.publishHandler().admits(packet));
  }

  private void handle(MqttPacket packet) {
    switch (packet) {
      case MqttPacket.Connect it -> connect(it);
      case MqttPacket.Publish it -> connected().publishHandler().publish(it);
      case MqttPacket.PubRel it -> connected().publishHandler().release(it.packetId());
      case MqttPacket.PubAck it -> connected().session().acknowledged(it.packetId());
      case MqttPacket.PubRec it -> connected().session().received(it.packetId(), it.accepted());
      case MqttPacket.PubComp it -> connected().session().completed(it.packetId());
      case MqttPacket.Subscribe it ->
          await(
              connected().session().subscribe(it.requests()), results -> onSubscribed(it, results));
      case MqttPacket.Unsubscribe it ->
          await(
              connected().session().unsubscribe(it.filters()),
              existed ->
                  mqttWriteQueue.respond(mqttWriteQueue.writer().unsubAck(it.packetId(), existed)));
      case MqttPacket.PingReq _ -> mqttWriteQueue.respond(PacketWriter.pingResp());
      case MqttPacket.Disconnect it -> disconnect(it);
      case MqttPacket.Malformed it -> {
        if (connected == null) {
          mqttWriteQueue.setWriter(PacketWriter.of(it.version()));
        }
        closeForViolation(it.mqttException());
      }
      case MqttPacket.Closed _ -> end(NOTHING, OptionalLong.empty(), true);
    }
  }

  private Connected connected() {
    return Objects.requireNonNull(connected, "a packet was processed before CONNECT");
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
              processBacklog();
            },
            this::runOnEventLoop);
  }

  private void connect(MqttPacket.Connect connect) {
    MqttPacket.ConnectProperties connectProperties = connect.connectProperties();
    mqttWriteQueue.setWriter(
        new PacketWriter(
            connect.version(),
            connectProperties.maxPacketBytes(),
            connectProperties.wantsReasons()));
    ConnectRequest request =
        mqttContext
            .mqttAuthenticator()
            .admit(connect, mqttClientState.address, ClientCertificates.of(channel));
    mqttClientState.caller = request.clientIdentity().caller();
    // A clean session needs no store, and would be accepted only to fail with its first message.
    Optional<String> database = mqttContext.cluster().flatMap(DeviceCluster::unavailableDatabase);
    if (database.isPresent()) {
      throw new MqttException(
          ReasonCode.UNAVAILABLE, "database " + database.get() + " is unavailable");
    }
    await(
        mqttContext.topics().attach(request, mqttWriteQueue),
        session -> onAttached(connect, request, session));
  }

  private void onAttached(
      MqttPacket.Connect connect, ConnectRequest request, SessionHandle session) {
    long expiry = request.expirySeconds();
    if (ended) {
      session.detach(expiry, true);
      return;
    }
    connected =
        new Connected(
            session, new PublishHandler(mqttContext, this, mqttWriteQueue, session), expiry);
    mqttClientState.lastReadNanos = mqttContext.time().nanos();
    mqttClientState.idleTimeoutNanos =
        TimeUnit.MILLISECONDS.toNanos(connect.keepAliveSeconds() * 1_500L);
    mqttWriteQueue.respond(
        mqttWriteQueue
            .writer()
            .connAck(
                new PacketWriter.ConnAck(
                    session.isResumed(),
                    connect.clientId().isEmpty() ? request.clientIdentity().clientId() : "",
                    expiry < connect.connectProperties().expirySeconds()
                        ? OptionalLong.of(expiry)
                        : OptionalLong.empty(),
                    PublishHandler.RECEIVE_MAXIMUM,
                    mqttContext.settings().limits().packetBytes(),
                    PublishHandler.TOPIC_ALIAS_MAXIMUM)));
    session.resumeDelivery();
  }

  private void onSubscribed(MqttPacket.Subscribe packet, List<SubscribeRequest.Result> results) {
    Optional<BrokerException> first =
        results.stream().flatMap(it -> it.refusal().stream()).findFirst();
    first.ifPresent(this::report);
    List<Integer> codes =
        results.stream()
            .map(it ->
                it.refusal().map(why -> ReasonCodeMapper.ofFilter(why).code()).orElse(it.qos()))
            .toList();
    mqttWriteQueue.respond(
        mqttWriteQueue
            .writer()
            .subAck(packet.packetId(), codes, first.map(BrokerException::describe).orElse("")));
    connected().session().resumeDelivery();
  }

  private void disconnect(MqttPacket.Disconnect packet) {
    if (connected().expirySeconds() == 0 && packet.expirySeconds().orElse(0) > 0) {
      throw MqttException.protocol(
          "a session that began without an expiry cannot set one in DISCONNECT");
    }
    end(NOTHING, packet.expirySeconds(), packet.keepsWill());
  }

  void onWritable() {
    if (connected != null) {
      connected.session().onWritable();
    }
  }

  private void logFault(PeerFaultLog.Kind kind, @Nullable String reason) {
    mqttContext.faults().report(kind, mqttClientState.address, reason);
  }

  /**
   * Logs why a request was rejected. For an MQTT 3.1.1 client the log is the only record, because
   * that version cannot send the reason. Thread-safe.
   */
  void report(BrokerException refusal) {
    logFault(
        refusal.code() == ErrorCode.NO_PERMISSION
            ? PeerFaultLog.Kind.ACCESS
            : PeerFaultLog.Kind.REQUEST,
        refusal.describe());
  }

  /** Closes the connection because a request of the client has failed. */
  void failed(Throwable failure) {
    Throwable cause = StageFailures.causeOf(failure);
    if (cause instanceof MqttException mqttException) {
      closeForViolation(mqttException);
    } else {
      BrokerException refusal = BrokerFailures.of(cause);
      closeForViolation(
          new MqttException(
              connected == null
                  ? ReasonCodeMapper.ofConnect(refusal)
                  : ReasonCodeMapper.ofTransientFailure(refusal),
              refusal.describe()));
    }
  }

  /** Logs the violation and closes the connection. */
  void closeForViolation(MqttException mqttException) {
    if (ended) {
      return;
    }
    PeerFaultLog.Kind deniedKind =
        connected == null ? PeerFaultLog.Kind.LOGIN : PeerFaultLog.Kind.ACCESS;
    PeerFaultLog.Kind kind =
        switch (mqttException.reasonCode()) {
          case NOT_AUTHORIZED, BAD_LOGIN, CONNECTION_RATE_EXCEEDED -> deniedKind;
          case BUSY, QUOTA_EXCEEDED, UNAVAILABLE, UNSPECIFIED -> PeerFaultLog.Kind.LIMIT;
          default -> PeerFaultLog.Kind.MALFORMED;
        };
    if (kind == PeerFaultLog.Kind.MALFORMED) {
      mqttContext.traffic().count(TrafficMetric.CONNECTIONS_MALFORMED_CLOSED_TOTAL);
    } else if (kind == PeerFaultLog.Kind.LOGIN) {
      mqttContext.traffic().count(TrafficMetric.LOGINS_REFUSED_TOTAL);
    }
    logFault(kind, mqttException.text());
    end(mqttException.reasonCode(), mqttException.text());
  }

  /** Closes the connection at the request of its session. Thread-safe. */
  void onSessionDisconnect(DeviceConnection.DisconnectReason why, String text) {
    if (why == DeviceConnection.DisconnectReason.TAKEN_OVER
        || why == DeviceConnection.DisconnectReason.BY_OPERATOR) {
      closeAsync(ReasonCodeMapper.of(why), text);
    } else {
      runOnEventLoop(() -> closeForViolation(new MqttException(ReasonCodeMapper.of(why), text)));
    }
  }

  /** Closes the connection for a reason that is not the client's fault. Thread-safe. */
  void closeAsync(ReasonCode reasonCode, String text) {
    runOnEventLoop(() -> end(connected == null ? ReasonCode.UNAVAILABLE : reasonCode, text));
  }

  private void end(ReasonCode reasonCode, String text) {
    PacketWriter writer = mqttWriteQueue.writer();
    boolean sendsConnAck =
        mqttClientState.isAuthenticated() || reasonCode != ReasonCode.UNAVAILABLE;
    byte[] last =
        connected != null
            ? writer.disconnect(reasonCode, text)
            : sendsConnAck ? writer.connAckRefused(reasonCode, text) : NOTHING;
    end(last, OptionalLong.empty(), true);
  }

  private void end(byte[] last, OptionalLong expirySeconds, boolean publishWill) {
    if (ended) {
      return;
    }
    ended = true;
    if (connected != null) {
      long wanted = expirySeconds.orElse(connected.expirySeconds());
      connected
          .session()
          .detach(
              Math.min(wanted, mqttContext.mqttAuthenticator().maxExpirySeconds()), publishWill);
    }
    mqttWriteQueue.close(last);
  }

  /**
   * Closes the connection if it is idle, its user is no longer valid, or the client has stopped
   * reading while the memory for unsent messages is exhausted. Called once a second, on any thread.
   */
  void checkHealth(long nowNanos) {
    long idleTimeout = mqttClientState.idleTimeoutNanos;
    Caller caller = mqttClientState.caller;
    if (idleTimeout < 0
        ? nowNanos - mqttClientState.connectedNanos
            > mqttContext.settings().limits().connect().toNanos()
        : idleTimeout > 0 && nowNanos - mqttClientState.lastReadNanos > idleTimeout) {
      runOnEventLoop(this::onIdle);
    } else if (caller != null && !mqttContext.topics().rights().isKnown(caller)) {
      onSessionDisconnect(
          DeviceConnection.DisconnectReason.NOT_AUTHORIZED,
          "the user was deleted or disabled, or its secret has changed");
    } else if (mqttWriteQueue.isStalled()) {
      mqttContext.traffic().count(TrafficMetric.CONNECTIONS_UNREAD_CLOSED_TOTAL);
      logFault(
          PeerFaultLog.Kind.LIMIT,
          "the client is not reading its messages, and other connections are waiting"
              + " for memory ("
              + MqttSettings.PREFIX
              + ".max-unsent-size)");
      var _ = channel.close();
    }
  }

  private void onIdle() {
    if (connected != null && !backlog.isEmpty() && mqttWriteQueue.acceptsResponses()) {
      // The client is not idle: the server has suspended reading.
      mqttClientState.lastReadNanos = mqttContext.time().nanos();
    } else if (!ended) {
      mqttContext.traffic().count(TrafficMetric.CONNECTIONS_IDLE_CLOSED_TOTAL);
      end(
          connected == null ? ReasonCode.UNAVAILABLE : ReasonCode.KEEP_ALIVE_TIMEOUT,
          "the client was idle for too long");
    }
  }
}
