package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.protocol.http.StreamingResponse.Subscriber;
import io.escrowmq.protocol.net.StageFailures;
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
 * Reads requests one at a time, dispatches each, and sends the response. There is one instance per
 * HTTP/1.1 connection, and one per HTTP/2 stream, which has a single request. Confined to the event
 * loop.
 */
final class HttpRequestHandler extends ChannelInboundHandlerAdapter {

  /** The time limit for a response, which is shorter than the usual timeout of clients. */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(12);

  /**
   * The maximum time that a closing connection stays open for a client that may still be sending.
   */
  private static final Duration MAX_LINGER = Duration.ofSeconds(5);

  private final HttpListenerContext node;
  private final RequestRouter requestRouter;
  private final HttpConnection connection;

  /** The pipelined input that arrived before the response to the previous request. */
  private final Queue<HttpObject> pipelined = new ArrayDeque<>();

  private @Nullable IncomingRequest current;
  private @Nullable Future<?> deadline;
  private @Nullable StreamingResponse streamingResponse;
  private @Nullable Subscriber subscriber;
  private boolean closing;

  HttpRequestHandler(
      HttpListenerContext node, RequestRouter requestRouter, HttpConnection connection) {
    this.node = node;
    this.requestRouter = requestRouter;
    this.connection = connection;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    Http1Shutdown.allowHalfClosure(context);
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent && !isResponseDue()) {
      Http1Shutdown.closeWhenSent(context);
    }
    context.fireUserEventTriggered(event);
  }

  /**
   * Returns whether a client that has shut down its output must still be sent a response. A long
   * poll of such a client counts as abandoned, because it could otherwise lease messages that no
   * one reads.
   */
  private boolean isResponseDue() {
    IncomingRequest incomingRequest = current;
    boolean due =
        incomingRequest != null && incomingRequest.isComplete()
            ? !incomingRequest.isLongPoll()
            : !pipelined.isEmpty();
    return due && !closing;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (closing || !(message instanceof HttpObject object)) {
      ReferenceCountUtil.release(message);
    } else if (!pipelined.isEmpty() || hasToWait(context, object)) {
      pipelined.add(object);
      Http1Shutdown.read(context, false);
    } else {
      take(context, object);
    }
  }

  private boolean isResponding() {
    return current != null && current.isComplete();
  }

  /**
   * Returns whether the next input must be queued. A request waits until the previous one has been
   * answered and the connection is writable.
   */
  private boolean hasToWait(ChannelHandlerContext context, HttpObject next) {
    return isResponding() || (next instanceof HttpRequest && !context.channel().isWritable());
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
      IncomingRequest incomingRequest = current;
      if (incomingRequest != null && object instanceof HttpContent part) {
        incomingRequest.add(part.content(), context.alloc());
        if (object instanceof LastHttpContent) {
          complete(context, incomingRequest);
        } else if (incomingRequest.hasExceededDropLimit()) {
          refuse(context, incomingRequest);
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
    IncomingRequest incomingRequest =
        new IncomingRequest(
            head,
            node.requests()
                .newReservation(
                    connection.remoteAddress().getAddress(), connection::isAuthenticated),
            node.settings().limits().requestBytes());
    current = incomingRequest;
    try {
      incomingRequest.accept(
          requestRouter.receive(head, connection, context.channel()::isActive), connection);
    } catch (RuntimeException e) {
      // Top-level handler: every failure must result in a response.
      incomingRequest.refuse(e);
    }
    if (HttpUtil.is100ContinueExpected(head)) {
      if (incomingRequest.isRefusedAtOnce()) {
        refuse(context, incomingRequest);
      } else {
        var _ =
            context.writeAndFlush(
                new DefaultFullHttpResponse(
                    HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE, Unpooled.EMPTY_BUFFER));
      }
    }
  }

  private void refuse(ChannelHandlerContext context, IncomingRequest incomingRequest) {
    Throwable reason = incomingRequest.refusal();
    if (reason != null) {
      node.traffic().count(TrafficMetric.REQUESTS_REFUSED_TOTAL);
      send(context, incomingRequest, problem(incomingRequest, reason));
    }
  }

  private void complete(ChannelHandlerContext context, IncomingRequest incomingRequest) {
    incomingRequest.complete();
    cancelTimeout();
    RoutedRequest request = incomingRequest.request();
    if (incomingRequest.refusal() != null || request == null) {
      refuse(context, incomingRequest);
      return;
    }
    if (!incomingRequest.isLongPoll()) {
      startTimeout(context, incomingRequest, RESPONSE_TIMEOUT, TimeoutException::new);
    }
    var _ =
        handle(request, incomingRequest)
            .whenComplete((routeResponse, failure) ->
                context
                    .executor()
                    .execute(() -> onHandled(context, incomingRequest, routeResponse, failure)));
  }

  private CompletionStage<RouteResponse> handle(
      RoutedRequest request, IncomingRequest incomingRequest) {
    ByteBuf body = incomingRequest.takeBody();
    if (request.runsOnEventLoop() && incomingRequest.admitted().isDone()) {
      return handle(request, incomingRequest, body);
    }
    try {
      return CompletableFuture.supplyAsync(
              () -> handle(request, incomingRequest, body), node.blocking())
          .thenCompose(routeResponse -> routeResponse);
    } catch (RejectedExecutionException e) {
      // The server has closed.
      body.release();
      return CompletableFuture.failedFuture(e);
    }
  }

  private static CompletionStage<RouteResponse> handle(
      RoutedRequest request, IncomingRequest incomingRequest, ByteBuf body) {
    try {
      var _ = incomingRequest.admitted().join();
      return request.route().handler().handle(request, incomingRequest.decode(body.nioBuffer()));
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    } finally {
      body.release();
    }
  }

  private void onHandled(
      ChannelHandlerContext context,
      IncomingRequest incomingRequest,
      @Nullable RouteResponse result,
      @Nullable Throwable failure) {
    if (current != incomingRequest) {
      // The client has disconnected, or was already sent a timeout response.
      if (result != null) {
        result.lost();
      }
      return;
    }
    if (result == null) {
      node.traffic().count(TrafficMetric.REQUESTS_FAILED_TOTAL);
    } else if (result.source().isPresent()) {
      begin(context, incomingRequest, result, result.source().get());
      return;
    }
    send(context, incomingRequest, result != null ? result : problem(incomingRequest, failure));
  }

  private RouteResponse problem(IncomingRequest incomingRequest, @Nullable Throwable failure) {
    return ProblemResponses.toResponse(
        StageFailures.causeOf(failure), incomingRequest.head(), node.context().time().nowMs());
  }

  /** Starts a streaming response (SSE or WebSocket), which either side may close. */
  private void begin(
      ChannelHandlerContext context,
      IncomingRequest incomingRequest,
      RouteResponse routeResponse,
      StreamingResponse.Source source) {
    StreamingResponse.Encoder encoder;
    try {
      encoder =
          routeResponse.isSocket()
              ? WebSocketHandler.open(context, incomingRequest.head())
              : ServerSentEvents.open(context);
    } catch (HttpProblemException e) {
      send(context, incomingRequest, ProblemResponses.toResponse(e));
      return;
    }
    StreamingResponse begun =
        new StreamingResponse(
            context,
            connection,
            node.traffic(),
            encoder,
            () -> {
              end(incomingRequest);
              if (!(context.channel() instanceof Http2StreamChannel)) {
                closeConnection(context);
              }
            });
    Subscriber consumer = source.begin(begun);
    streamingResponse = begun;
    subscriber = consumer;
    if (routeResponse.isSocket()) {
      WebSocketHandler.listen(context, begun, consumer, node.blocking());
    }
  }

  private void closePush() {
    StreamingResponse open = streamingResponse;
    Subscriber consumer = subscriber;
    streamingResponse = null;
    subscriber = null;
    if (open != null) {
      open.stop();
    }
    if (consumer != null) {
      node.blocking().execute(consumer::close);
    }
  }

  private void send(
      ChannelHandlerContext context, IncomingRequest incomingRequest, RouteResponse routeResponse) {
    boolean keepAlive = staysOpen(context, incomingRequest);
    FullHttpResponse response = routeResponse.response(incomingRequest.wantsBody());
    HttpUtil.setKeepAlive(response.headers(), incomingRequest.head().protocolVersion(), keepAlive);
    int bytes = response.content().readableBytes();
    connection.addUnsentBytes(bytes);
    node.traffic().add(TrafficMetric.ANSWERS_UNSENT_BYTES, bytes);
    ChannelFuture written =
        context
            .writeAndFlush(response)
            .addListener(sent -> {
              connection.addUnsentBytes(-bytes);
              node.traffic().add(TrafficMetric.ANSWERS_UNSENT_BYTES, -bytes);
              if (!sent.isSuccess()) {
                routeResponse.lost();
              }
            });
    boolean complete = incomingRequest.isComplete();
    end(incomingRequest);
    if (context.channel() instanceof Http2StreamChannel) {
      if (!complete) {
        closing = true;
        // The stream is reset only after the response is written, because an immediate reset would
        // overtake the response.
        var _ = written.addListener(_ -> resetStream(context));
      }
    } else if (!keepAlive) {
      closeConnection(context);
    } else if (!pipelined.isEmpty()) {
      context.executor().execute(() -> processPipelined(context));
    }
  }

  /** Tells the client to stop sending a request that has already been answered. */
  private static void resetStream(ChannelHandlerContext context) {
    var _ = context.writeAndFlush(new DefaultHttp2ResetFrame(Http2Error.NO_ERROR));
  }

  /** Returns whether the connection can serve further requests. */
  private boolean staysOpen(ChannelHandlerContext context, IncomingRequest incomingRequest) {
    boolean isLast = pipelined.isEmpty() && Http1Shutdown.isHalfClosed(context);
    return !isLast
        && incomingRequest.isComplete()
        && incomingRequest.keepsAlive()
        && !node.traffic().requests().isClosed();
  }

  private void processPipelined(ChannelHandlerContext context) {
    HttpObject next = pipelined.peek();
    while (next != null && !hasToWait(context, next)) {
      take(context, pipelined.remove());
      next = pipelined.peek();
    }
    if (next == null && !isResponding() && Http1Shutdown.isHalfClosed(context)) {
      closeConnection(context);
    } else if (next == null && !closing) {
      Http1Shutdown.read(context, true);
    }
    startRequestTimeout(context);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (!pipelined.isEmpty()) {
      processPipelined(context);
    }
    context.fireChannelWritabilityChanged();
  }

  private void end(IncomingRequest incomingRequest) {
    current = null;
    closePush();
    cancelTimeout();
    incomingRequest.free();
    connection.requestEnded(node.context().time().nanos());
    node.traffic().requests().ended();
  }

  /** Closes the connection after the last response. */
  private void closeConnection(ChannelHandlerContext context) {
    if (!closing && context.channel().isActive()) {
      closing = true;
      dropPipelined();
      Duration request = node.settings().limits().request();
      Http1Shutdown.close(context, request.compareTo(MAX_LINGER) < 0 ? request : MAX_LINGER);
    }
  }

  private void dropPipelined() {
    pipelined.forEach(ReferenceCountUtil::release);
    pipelined.clear();
  }

  private void malformed(ChannelHandlerContext context, Throwable cause) {
    IncomingRequest incomingRequest = current;
    if (!context.channel().isActive() || cause instanceof PrematureChannelClosureException) {
      return;
    }
    String reason = node.malformed(connection.remoteAddress(), cause);
    if (incomingRequest != null) {
      end(incomingRequest);
    }
    HttpRequestException malformed = HttpRequestException.malformed(cause, reason);
    FullHttpResponse response = ProblemResponses.toResponse(malformed).response(true);
    HttpUtil.setKeepAlive(response, false);
    var _ = context.writeAndFlush(response);
    closeConnection(context);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    startRequestTimeout(context);
    context.fireChannelReadComplete();
  }

  /** Starts the request timeout if a request is only partially received. */
  private void startRequestTimeout(ChannelHandlerContext context) {
    IncomingRequest incomingRequest = current;
    if (incomingRequest != null && !incomingRequest.isComplete() && deadline == null) {
      Duration timeout = node.settings().limits().request();
      startTimeout(
          context,
          incomingRequest,
          timeout,
          () ->
              new HttpRequestException(
                  408,
                  "TOO_SLOW",
                  "The request was not complete within "
                      + timeout.toSeconds()
                      + " s ("
                      + HttpSettings.PREFIX
                      + ".request-timeout)",
                  "Retry over a faster connection, or with a smaller request."));
    }
  }

  /**
   * Fails the request with the given error after the timeout, unless the request was already
   * rejected for another reason.
   */
  private void startTimeout(
      ChannelHandlerContext context,
      IncomingRequest incomingRequest,
      Duration time,
      Supplier<Exception> reason) {
    deadline =
        context
            .executor()
            .schedule(
                () -> {
                  if (current == incomingRequest && incomingRequest.refusal() != null) {
                    refuse(context, incomingRequest);
                  } else if (current == incomingRequest) {
                    onHandled(context, incomingRequest, null, reason.get());
                  }
                },
                time.toMillis(),
                TimeUnit.MILLISECONDS);
  }

  private void cancelTimeout() {
    Future<?> running = deadline;
    if (running != null) {
      deadline = null;
      boolean _ = running.cancel(false);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    dropPipelined();
    IncomingRequest incomingRequest = current;
    if (incomingRequest != null) {
      end(incomingRequest);
    }
    context.fireChannelInactive();
  }
}
