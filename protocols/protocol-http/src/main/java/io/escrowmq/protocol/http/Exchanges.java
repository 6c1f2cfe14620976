package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.protocol.http.Outlet.Push;
import io.escrowmq.protocol.net.TrafficMetric;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.PrematureChannelClosureException;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads requests one at a time, dispatches each, and sends the response. There is one instance per HTTP/1.1 connection, and one per HTTP/2 stream, which has a single request. Confined to the event loop.
 */
final class Exchanges extends ChannelInboundHandlerAdapter {

  /**
   * Shorter than the usual timeout of clients.
   */
  private static final Duration PATIENCE = Duration.ofSeconds(12);

  /**
   * The maximum time that a closing connection stays open for a client that may still be sending.
   */
  private static final Duration LAST_BYTES = Duration.ofSeconds(5);

  private final HttpNode node;
  private final Reception reception;
  private final HttpConnection connection;

  /**
   * The pipelined input that arrived before the response to the previous request.
   */
  private final Queue<HttpObject> later = new ArrayDeque<>();

  private @Nullable Incoming current;
  private @Nullable Future<?> deadline;
  private @Nullable Outlet outlet;
  private @Nullable Push push;
  private boolean leaving;

  Exchanges(HttpNode node, Reception reception, HttpConnection connection) {
    this.node = node;
    this.reception = reception;
    this.connection = connection;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    ConnectionEnd.allowHalfClosure(context);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent && !isAnswerDue()) {
      ConnectionEnd.closeWhenSent(context);
    }
    context.fireUserEventTriggered(event);
  }

  /**
   * Returns whether a half-closed client may still be waiting for a response. A half-closed long poll counts as disconnected, or it would lease messages that no one reads.
   */
  private boolean isAnswerDue() {
    Incoming incoming = current;
    boolean due =
        incoming != null && incoming.isComplete() ? !incoming.isForMessages() : !later.isEmpty();
    return due && !leaving;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (leaving || !(message instanceof HttpObject object)) {
      ReferenceCountUtil.release(message);
    } else if (!later.isEmpty() || hasToWait(context, object)) {
      later.add(object);
      ConnectionEnd.read(context, false);
    } else {
      take(context, object);
    }
  }

  private boolean isAnswering() {
    return current != null && current.isComplete();
  }

  /**
   * A request waits until the previous one has been answered and the connection is writable.
   */
  private boolean hasToWait(ChannelHandlerContext context, HttpObject next) {
    return isAnswering() || (next instanceof HttpRequest && !context.channel().isWritable());
  }

  private void take(ChannelHandlerContext context, HttpObject object) {
    try {
      if (object.decoderResult().isFailure()) {
        malformed(context, object.decoderResult().cause());
        return;
      }
      if (object instanceof HttpRequest head) {
        begin(context, head);
      }
      Incoming incoming = current;
      if (incoming != null && object instanceof HttpContent part) {
        incoming.add(part.content(), context.alloc());
        if (object instanceof LastHttpContent) {
          complete(context, incoming);
        } else if (incoming.isHopeless()) {
          refuse(context, incoming);
        }
      }
    } finally {
      ReferenceCountUtil.release(object);
    }
  }

  private void begin(ChannelHandlerContext context, HttpRequest head) {
    node.traffic().count(TrafficMetric.REQUESTS_TOTAL);
    node.traffic().requests().began();
    connection.requestBegan();
    Incoming incoming =
        new Incoming(
            head,
            node.requests().share(connection.remoteAddress().getAddress(), connection::isKnown),
            node.settings().limits().requestBytes());
    current = incoming;
    try {
      incoming.accept(reception.receive(head, connection, context.channel()::isActive));
    } catch (RuntimeException e) {
      // Top-level handler: every failure must result in a response.
      incoming.refuse(e);
    }
    if (HttpUtil.is100ContinueExpected(head)) {
      if (incoming.isRefusedAtOnce()) {
        refuse(context, incoming);
      } else {
        var _ =
            context.writeAndFlush(
                new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
      }
    }
  }

  private void refuse(ChannelHandlerContext context, Incoming incoming) {
    Throwable reason = incoming.refusal();
    if (reason != null) {
      node.traffic().count(TrafficMetric.REQUESTS_REFUSED_TOTAL);
      send(context, incoming, problem(incoming, reason));
    }
  }

  private void complete(ChannelHandlerContext context, Incoming incoming) {
    incoming.complete();
    stopWaiting();
    Request request = incoming.request();
    if (incoming.refusal() != null || request == null) {
      refuse(context, incoming);
      return;
    }
    if (!incoming.isForMessages()) {
      await(context, incoming, PATIENCE, TimeoutException::new);
    }
    var _ =
        answer(request, incoming)
            .whenComplete((answer, failure) ->
                context.executor().execute(() -> answered(context, incoming, answer, failure)));
  }

  private CompletionStage<Answer> answer(Request request, Incoming incoming) {
    ByteBuf body = incoming.takeBody();
    if (request.route().kind() == Route.Kind.QUICK) {
      return answer(request, body);
    }
    try {
      return CompletableFuture.supplyAsync(() -> answer(request, body), node.blocking())
          .thenCompose(answer -> answer);
    } catch (RejectedExecutionException e) {
      // The server has closed.
      body.release();
      return CompletableFuture.failedFuture(e);
    }
  }

  private static CompletionStage<Answer> answer(Request request, ByteBuf body) {
    try {
      return request.route().handler().answer(request, body.nioBuffer());
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    } finally {
      body.release();
    }
  }

  private void answered(
      ChannelHandlerContext context,
      Incoming incoming,
      @Nullable Answer given,
      @Nullable Throwable failure) {
    if (current != incoming) {
      // The client has disconnected, or was already sent a timeout response.
      if (given != null) {
        given.lost();
      }
      return;
    }
    if (given == null) {
      node.traffic().count(TrafficMetric.REQUESTS_FAILED_TOTAL);
    } else if (given.source().isPresent()) {
      begin(context, incoming, given, given.source().get());
      return;
    }
    send(context, incoming, given != null ? given : problem(incoming, failure));
  }

  private Answer problem(Incoming incoming, @Nullable Throwable failure) {
    return Problems.answer(
        failure == null ? new IllegalStateException("no answer") : failure,
        incoming.head(),
        node.context().time().nowMs());
  }

  /**
   * Starts a streaming response (SSE or WebSocket), which either side may close.
   */
  private void begin(
      ChannelHandlerContext context, Incoming incoming, Answer answer, Outlet.Source source) {
    Outlet.Form form;
    try {
      form = answer.isSocket() ? SocketFrames.open(context, incoming.head()) : Events.open(context);
    } catch (HttpProblemException e) {
      send(context, incoming, Problems.answer(e));
      return;
    }
    Outlet begun =
        new Outlet(
            context,
            connection,
            node.traffic(),
            form,
            () -> {
              end(incoming);
              if (!(context.channel() instanceof Http2StreamChannel)) {
                leave(context);
              }
            });
    Push consumer = source.begin(begun);
    outlet = begun;
    push = consumer;
    if (answer.isSocket()) {
      SocketFrames.listen(context, begun, consumer, node.blocking());
    }
  }

  private void closePush() {
    Outlet open = outlet;
    Push consumer = push;
    outlet = null;
    push = null;
    if (open != null) {
      open.stop();
    }
    if (consumer != null) {
      node.blocking().execute(consumer::close);
    }
  }

  private void send(ChannelHandlerContext context, Incoming incoming, Answer answer) {
    boolean stays = staysOpen(context, incoming);
    FullHttpResponse response = answer.response(incoming.wantsBody());
    HttpUtil.setKeepAlive(response.headers(), incoming.head().protocolVersion(), stays);
    int bytes = response.content().readableBytes();
    connection.unsent(bytes);
    node.traffic().add(TrafficMetric.ANSWERS_UNSENT_BYTES, bytes);
    ChannelFuture written =
        context
            .writeAndFlush(response)
            .addListener(sent -> {
              connection.unsent(-bytes);
              node.traffic().add(TrafficMetric.ANSWERS_UNSENT_BYTES, -bytes);
              if (!sent.isSuccess()) {
                answer.lost();
              }
            });
    boolean complete = incoming.isComplete();
    end(incoming);
    if (context.channel() instanceof Http2StreamChannel) {
      if (!complete) {
        leaving = true;
        // An immediate reset would overtake the response.
        var _ = written.addListener(_ -> resetStream(context));
      }
    } else if (!stays) {
      leave(context);
    } else if (!later.isEmpty()) {
      context.executor().execute(() -> goOn(context));
    }
  }

  /**
   * Tells the client to stop sending a request that has already been answered.
   */
  private static void resetStream(ChannelHandlerContext context) {
    var _ = context.writeAndFlush(new DefaultHttp2ResetFrame(Http2Error.NO_ERROR));
  }

  /**
   * Returns whether the connection can serve further requests.
   */
  private boolean staysOpen(ChannelHandlerContext context, Incoming incoming) {
    boolean isLast = later.isEmpty() && ConnectionEnd.isHalfClosed(context);
    return !isLast
        && incoming.isComplete()
        && incoming.keepsAlive()
        && !node.traffic().requests().isClosed();
  }

  private void goOn(ChannelHandlerContext context) {
    HttpObject next = later.peek();
    while (next != null && !hasToWait(context, next)) {
      take(context, later.remove());
      next = later.peek();
    }
    if (next == null && !isAnswering() && ConnectionEnd.isHalfClosed(context)) {
      leave(context);
    } else if (next == null && !leaving) {
      ConnectionEnd.read(context, true);
    }
    expectTheRest(context);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (!later.isEmpty()) {
      goOn(context);
    }
    context.fireChannelWritabilityChanged();
  }

  private void end(Incoming incoming) {
    current = null;
    closePush();
    stopWaiting();
    incoming.free();
    connection.requestEnded(node.context().time().nanos());
    node.traffic().requests().ended();
  }

  /**
   * Closes the connection after the last response.
   */
  private void leave(ChannelHandlerContext context) {
    if (!leaving && context.channel().isActive()) {
      leaving = true;
      dropLater();
      Duration request = node.settings().limits().request();
      ConnectionEnd.close(context, request.compareTo(LAST_BYTES) < 0 ? request : LAST_BYTES);
    }
  }

  private void dropLater() {
    later.forEach(ReferenceCountUtil::release);
    later.clear();
  }

  private void malformed(ChannelHandlerContext context, Throwable cause) {
    Incoming incoming = current;
    if (!context.channel().isActive() || cause instanceof PrematureChannelClosureException) {
      return;
    }
    String why = node.malformed(connection.remoteAddress(), cause);
    if (incoming != null) {
      end(incoming);
    }
    Refusal refusal =
        switch (cause) {
          case TooLongHttpLineException _ -> unreadable(414, "its first line is too long");
          case TooLongHttpHeaderException _ -> unreadable(431, "its headers are too long");
          default -> unreadable(400, why);
        };
    FullHttpResponse response = Problems.answer(refusal).response(true);
    HttpUtil.setKeepAlive(response, false);
    var _ = context.writeAndFlush(response);
    leave(context);
  }

  private static Refusal unreadable(int status, String why) {
    return new Refusal(
        status,
        "INVALID_REQUEST",
        "The request cannot be read: " + why,
        "A request has up to 16 KiB in its first line, and as much in its headers. Send longer"
            + " texts as JSON.");
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    expectTheRest(context);
    context.fireChannelReadComplete();
  }

  /**
   * Starts the request timeout if a request is only partially received.
   */
  private void expectTheRest(ChannelHandlerContext context) {
    Incoming incoming = current;
    if (incoming != null && !incoming.isComplete() && deadline == null) {
      Duration most = node.settings().limits().request();
      await(
          context,
          incoming,
          most,
          () ->
              new Refusal(
                  408,
                  "TOO_SLOW",
                  "The request was not complete within "
                      + most.toSeconds()
                      + " s ("
                      + HttpSettings.PREFIX
                      + ".request-timeout)",
                  "Repeat it, over a faster connection or with less in it."));
    }
  }

  /**
   * Fails the request with the given error after the timeout, unless the request was already rejected for another reason.
   */
  private void await(
      ChannelHandlerContext context, Incoming incoming, Duration time, Supplier<Exception> reason) {
    deadline =
        context
            .executor()
            .schedule(
                () -> {
                  if (current == incoming && incoming.refusal() != null) {
                    refuse(context, incoming);
                  } else if (current == incoming) {
                    answered(context, incoming, null, reason.get());
                  }
                },
                time.toMillis(),
                TimeUnit.MILLISECONDS);
  }

  private void stopWaiting() {
    Future<?> running = deadline;
    if (running != null) {
      deadline = null;
      boolean _ = running.cancel(false);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    dropLater();
    Incoming incoming = current;
    if (incoming != null) {
      end(incoming);
    }
    context.fireChannelInactive();
  }
}
