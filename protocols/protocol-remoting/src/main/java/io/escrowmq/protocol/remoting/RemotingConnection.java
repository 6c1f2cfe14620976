package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.net.Farewell;
import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.remoting.request.RemotingRequest;
import io.escrowmq.protocol.remoting.request.RemotingRequest.Pull;
import io.escrowmq.protocol.remoting.request.RemotingRequest.Unread;
import io.escrowmq.protocol.remoting.wire.HeaderEncoding;
import io.escrowmq.protocol.remoting.wire.Language;
import io.escrowmq.protocol.remoting.wire.ProtocolException;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.protocol.remoting.wire.RemotingFrame;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ClientSoftware;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles one client connection: reads requests, enforces the per-connection limits, and writes responses and server-initiated requests. Created per channel; the broker sees it as a {@link ClientConnection}.
 */
final class RemotingConnection extends SimpleChannelInboundHandler<RemotingFrame>
    implements ClientConnection {
  private static final Logger LOG = LoggerFactory.getLogger(RemotingConnection.class);

  private static final Answer SHUTTING_DOWN =
      Answer.refusal(
          ResponseCodes.SERVICE_NOT_AVAILABLE,
          "the server is shutting down and accepts no new requests; try another server or" + " try again later");

  private final Channel channel;
  private final InetSocketAddress remoteAddress;
  private final RemotingNode node;
  private final Outbox outbox;
  private final OrderedTasks ordered;
  private final Admission admission;
  private final Questions questions = new Questions();
  private final Unanswered unanswered;
  private final Announced announced = new Announced();
  private volatile Peer peer;
  private volatile boolean paused;
  private boolean leaving;

  /**
   * What the client has reported about itself.
   * @param known whether a known user has signed a request, or authentication is disabled
   */
  private record Peer(
      String clientId, Language language, int version, HeaderEncoding encoding, boolean known) {}

  RemotingConnection(Channel channel, RemotingNode node) {
    super(false);
    this.channel = channel;
    this.remoteAddress = (InetSocketAddress) channel.remoteAddress();
    this.node = node;
    this.outbox = new Outbox(channel, this::updateReading);
    this.ordered = new OrderedTasks(node.blocking());
    this.unanswered = new Unanswered(node.settings().limits());
    this.admission = new Admission(node, remoteAddress);
    boolean nobodyAsked = !node.services().authority().enforced();
    this.peer = new Peer("", Language.OTHER, 0, HeaderEncoding.JSON, nobodyAsked);
  }

  @Override
  public String id() {
    return "remoting-" + channel.id().asShortText();
  }

  @Override
  public InetSocketAddress remoteAddress() {
    return remoteAddress;
  }

  @Override
  public String clientDescription() {
    Peer now = peer;
    boolean silent = now.version() == 0 && now.language() == Language.OTHER;
    String language = silent ? ClientSoftware.UNKNOWN : now.language().name();
    return new ClientSoftware("RocketMQ remoting", language, ClientVersions.nameOf(now.version()))
        .text();
  }

  @Override
  public boolean isOpen() {
    return channel.isActive();
  }

  @Override
  public boolean push(ServerPush push) {
    if (!channel.isActive() || !channel.isWritable()) {
      return false;
    }
    node.traffic().count(TrafficMetric.PUSHES_TOTAL);
    Outbox.Outbound frame = node.pushFrames().frame(push, peer.encoding());
    if (push instanceof ServerPush.MembersChanged) {
      // Send this after the response to any heartbeat in progress, because the client is not ready
      // before that response.
      ordered.run(() -> outbox.addLater(frame));
    } else {
      outbox.add(frame);
    }
    return true;
  }

  /**
   * Sends a request to the client and returns the future of the response; see {@link Questions#ask}.
   */
  CompletableFuture<Questions.Reply> ask(
      int code, Map<String, String> fields, List<ByteBuffer> body, Duration patience) {
    Questions.Asked asked = questions.ask(code, fields, body, peer.encoding(), patience);
    node.traffic().count(TrafficMetric.PUSHES_TOTAL);
    outbox.add(asked.frame());
    return asked.reply();
  }

  /**
   * Returns the client id of the last heartbeat, or an empty string before the first heartbeat.
   */
  String clientId() {
    return peer.clientId();
  }

  /**
   * Identifies the source of a transaction decision in audit records: the authenticated user, if any, and the client.
   */
  String decider() {
    return user().map(name -> name + ", " + clientIdOrAddress()).orElseGet(this::clientIdOrAddress);
  }

  /**
   * Returns the client id, or the remote address if no id is known.
   */
  String clientIdOrAddress() {
    String id = clientId();
    return id.isEmpty()
        ? remoteAddress.getAddress().getHostAddress() + ":" + remoteAddress.getPort()
        : id;
  }

  @Override
  public Optional<Caller> caller() {
    return admission.caller();
  }

  /**
   * Returns the name of the user that signed the last request, or empty if authentication is disabled.
   */
  Optional<String> user() {
    return caller().flatMap(Caller::user).map(Principal::name);
  }

  /**
   * Returns the author to record in the audit log for changes made over this connection.
   */
  Author author() {
    return Author.of(user().orElse(""), "remoting@" + remoteAddress.getAddress().getHostAddress());
  }

  /**
   * Returns the programming language that the client has reported.
   */
  Language language() {
    return peer.language();
  }

  /**
   * Returns the client's version as a protocol ordinal, or 0 if not yet reported.
   */
  int version() {
    return peer.version();
  }

  /**
   * Whether a known user has signed a request on this connection, or authentication is disabled.
   */
  boolean known() {
    return peer.known();
  }

  /**
   * Returns the memberships that this connection's heartbeats have registered. Only for tasks that run through {@link #inOrder}.
   */
  Announced announced() {
    return announced;
  }

  /**
   * Records the client id of a heartbeat.
   */
  void identify(String clientId) {
    Peer now = peer;
    if (!now.clientId().equals(clientId)) {
      peer = new Peer(clientId, now.language(), now.version(), now.encoding(), now.known());
    }
  }

  /**
   * Runs a blocking task after all earlier ordered tasks of this connection.
   */
  <T> CompletionStage<T> inOrder(Callable<T> task) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    ordered.run(() -> complete(answer, task));
    return answer;
  }

  /**
   * Runs a blocking task immediately, concurrently with other tasks.
   */
  <T> CompletionStage<T> beside(Callable<T> task) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    node.blocking().execute(() -> complete(answer, task));
    return answer;
  }

  private static <T> void complete(CompletableFuture<T> answer, Callable<T> task) {
    try {
      answer.complete(task.call());
    } catch (Throwable e) {
      // Whatever a handler throws, the request must get a response and later tasks must still run.
      answer.completeExceptionally(e);
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, RemotingFrame frame) {
    RemotingCommand command = frame.command();
    try {
      if (frame.refusal() != null) {
        dropped(command, frame.refusal());
        return;
      }
      if (command.response()) {
        questions.answered(command, frame.body().nioBuffer());
        return;
      }
      learn(command);
      node.traffic().count(TrafficMetric.REQUESTS_TOTAL);
      Optional<Answer> stranger = admission.authenticate(command, frame.body().nioBuffer());
      if (stranger.isPresent()) {
        refuseStranger(command, stranger.get());
        return;
      }
      welcome();
      RemotingRequest request = node.parser().parse(command, frame.body().nioBuffer());
      accept(command, request, frame.body().readableBytes());
    } catch (ProtocolException e) {
      malformed(command, e);
    } finally {
      frame.release();
    }
  }

  /**
   * Returns the error response for an unsupported request code.
   */
  Answer unsupported(int code) {
    node.traffic().count(TrafficMetric.REQUESTS_REFUSED_TOTAL);
    return Answer.refusal(
        ResponseCodes.REQUEST_CODE_NOT_SUPPORTED,
        "request type " + code + " not supported by this server");
  }

  private void malformed(RemotingCommand command, ProtocolException e) {
    node.traffic().count(TrafficMetric.FRAMES_MALFORMED_TOTAL);
    send(command, Refusals.of(command, e));
  }

  private void learn(RemotingCommand command) {
    Peer now = peer;
    if (now.version() != command.version()
        || now.encoding() != command.encoding()
        || now.language() != command.language()) {
      peer =
          new Peer(
              now.clientId(),
              command.language(),
              command.version(),
              command.encoding(),
              now.known());
    }
  }

  /**
   * Handles a frame that was dropped unread. A request gets an error response; a response is only counted.
   */
  private void dropped(RemotingCommand command, RemotingFrame.Refusal refusal) {
    node.traffic().count(TrafficMetric.FRAMES_DROPPED_TOTAL);
    if (!command.response()) {
      node.traffic().count(TrafficMetric.REQUESTS_REFUSED_TOTAL);
      send(command, Refusals.of(refusal));
    }
  }

  /**
   * Marks the connection as authenticated and raises its write buffer limit to the normal value.
   */
  private void welcome() {
    Peer now = peer;
    if (!now.known()) {
      peer = new Peer(now.clientId(), now.language(), now.version(), now.encoding(), true);
      channel.config().setWriteBufferWaterMark(node.settings().limits().outbound());
    }
  }

  /**
   * Rejects an unauthenticated request. Closes the connection if the client has never authenticated and does not read the responses.
   */
  private void refuseStranger(RemotingCommand command, Answer refusal) {
    node.traffic().count(TrafficMetric.REQUESTS_REFUSED_TOTAL);
    send(command, refusal);
    if (!known() && outbox.drainIfLong() && !channel.isWritable()) {
      node.faults()
          .report(
              PeerFaults.Kind.LIMIT,
              remoteAddress,
              "the client keeps sending unauthenticated requests and does not read the" + " responses");
      var _ = channel.close();
    }
  }

  private void accept(RemotingCommand command, RemotingRequest request, int bodyBytes) {
    boolean pull = mayWait(command, request);
    if (pull && !unanswered.takesPull()) {
      node.traffic().count(TrafficMetric.REQUESTS_REFUSED_TOTAL);
      send(
          command,
          Answer.refusal(
              ResponseCodes.SYSTEM_BUSY,
              "[OVERLOAD]this connection has too many pulls waiting; pull fewer queues per"
                  + " connection or raise escrowmq.remoting.max-waiting-pulls-per-connection"));
      return;
    }
    begin(pull, bodyBytes);
    if (node.traffic().requests().isClosed()) {
      // Checked after the request was counted, so that a drain either waits for the request or
      // rejects it.
      node.traffic().count(TrafficMetric.REQUESTS_REFUSED_TOTAL);
      answer(command, SHUTTING_DOWN, null);
      end(pull, bodyBytes);
      return;
    }
    CompletionStage<Answer> answer;
    try {
      answer = admission.dispatcher().handle(request, this);
    } catch (Throwable e) {
      // Top-level handler: whatever is thrown, the request must get a response and leave the
      // in-flight count.
      answer = CompletableFuture.failedFuture(e);
    }
    answer.whenComplete((given, failure) -> {
      if (request instanceof Unread && failure instanceof ProtocolException unreadable) {
        malformed(command, unreadable);
      } else {
        answer(command, given, failure);
      }
      end(pull, bodyBytes);
      if (given != null && given.last()) {
        channel.eventLoop().execute(this::leave);
      }
    });
  }

  private static boolean mayWait(RemotingCommand command, RemotingRequest request) {
    return request instanceof Pull
        || PopRequests.mayWait(command.code())
        || command.code() == RequestCodes.READ_EVENTS;
  }

  private void begin(boolean pull, int bodyBytes) {
    if (pull) {
      unanswered.pullBegan();
      node.traffic().add(TrafficMetric.PULLS_WAITING, 1);
      return;
    }
    node.traffic().requests().began();
    unanswered.requestBegan(bodyBytes);
    if (unanswered.full()) {
      updateReading();
    }
  }

  private void answer(
      RemotingCommand command, @Nullable Answer given, @Nullable Throwable failure) {
    Answer answer = given;
    if (failure != null || answer == null) {
      node.traffic().count(TrafficMetric.REQUESTS_FAILED_TOTAL);
      answer =
          Refusals.of(command, failure == null ? new IllegalStateException("the handler returned no response") : failure);
    }
    send(command, answer);
  }

  private void end(boolean pull, int bodyBytes) {
    if (pull) {
      unanswered.pullEnded();
      node.traffic().add(TrafficMetric.PULLS_WAITING, -1);
      return;
    }
    unanswered.requestEnded(bodyBytes);
    if (paused) {
      outbox.wake();
    }
    node.traffic().requests().ended();
  }

  private void send(RemotingCommand request, Answer answer) {
    if (request.oneWay()) {
      if (answer.code() != ResponseCodes.SUCCESS && LOG.isDebugEnabled()) {
        LOG.debug("One-way request {} of {}: {}", request.code(), id(), answer.remark());
      }
      answer.release().run();
      return;
    }
    RemotingCommand response = request.answer(answer.code(), answer.remark(), answer.fields());
    outbox.add(new Outbox.Outbound(response, answer.body(), answer.release()));
  }

  /**
   * Starts a graceful close: writes the queued responses, ends the output stream and accepts no further requests. The caller closes the channel after a delay. Must be called on the event loop.
   */
  void leave() {
    if (!leaving && channel.isActive()) {
      leaving = true;
      outbox.drain();
      Farewell.say(channel);
    }
  }

  /**
   * Pauses or resumes reading according to the limits. Must be called on the event loop.
   */
  private void updateReading() {
    if (leaving) {
      return;
    }
    boolean read = !unanswered.full() && channel.isWritable();
    if (read == paused) {
      paused = !read;
      if (paused) {
        node.traffic().count(TrafficMetric.READING_PAUSES_TOTAL);
      }
      channel.config().setAutoRead(read);
      if (paused && !unanswered.full()) {
        // A request may have completed between the check and setting the flag, so check again.
        outbox.wake();
      }
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    outbox.drain();
    context.fireChannelReadComplete();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    updateReading();
    context.fireChannelWritabilityChanged();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    outbox.drain();
    questions.close();
    ordered.run(() -> node.services().groups().connectionClosed(this));
    context.fireChannelInactive();
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof IdleStateEvent) {
      node.traffic().count(TrafficMetric.CONNECTIONS_IDLE_CLOSED_TOTAL);
      var _ = context.close();
      return;
    }
    context.fireUserEventTriggered(event);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    Throwable reason =
        cause instanceof DecoderException && cause.getCause() != null ? cause.getCause() : cause;
    if (leaving) {
      // A response that came too late to be sent must not cause the earlier responses to be
      // discarded.
      LOG.debug("Error on connection from {} during graceful close: {}", remoteAddress, reason.getMessage());
      return;
    }
    switch (reason) {
      case ProtocolException malformed -> {
        node.traffic().count(TrafficMetric.FRAMES_MALFORMED_TOTAL);
        node.faults().report(PeerFaults.Kind.MALFORMED, remoteAddress, malformed.getMessage());
      }
      case SSLException broken ->
          node.faults().report(PeerFaults.Kind.TLS, remoteAddress, "TLS: " + broken.getMessage());
      case IOException broken ->
          LOG.debug("Connection from {} failed: {}", remoteAddress, broken.getMessage());
      default -> LOG.error("Connection from {} closed after an error", remoteAddress, reason);
    }
    // Responses to requests that preceded the error may still be queued.
    outbox.drain();
    var _ = context.close();
  }
}
