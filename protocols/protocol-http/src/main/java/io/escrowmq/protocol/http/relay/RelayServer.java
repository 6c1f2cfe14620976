package io.escrowmq.protocol.http.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.LeasedBatch;
import io.escrowmq.protocol.http.shard.ReceiveCall;
import io.escrowmq.protocol.http.shard.ShardEndpoint;
import io.escrowmq.protocol.http.shard.ShardOperation;
import io.escrowmq.protocol.http.shard.ShardOperations;
import io.escrowmq.protocol.net.InFlightRequestCounter;
import io.escrowmq.protocol.net.PeerFaultLog;
import io.escrowmq.protocol.net.TcpListener;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.access.ForeignText;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPipeline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Serves the calls of other servers on a shard's HTTP port. Thread-safe. */
public final class RelayServer {

  private final ShardEndpoint shard;
  private final ShardDirectory directory;
  private final TcpListener listener;
  private final RelayRandomness random;
  private final Function<Throwable, HttpProblemException> problems;
  private final Set<CallHandler> handlers = ConcurrentHashMap.newKeySet();
  private volatile Optional<byte[]> key = Optional.empty();

  /**
   * @param problems describes a failure as a client would see it
   */
  public RelayServer(
      ShardEndpoint shard,
      ShardDirectory directory,
      TcpListener listener,
      RelayRandomness random,
      Function<Throwable, HttpProblemException> problems) {
    this.shard = shard;
    this.directory = directory;
    this.listener = listener;
    this.random = random;
    this.problems = problems;
  }

  /** Returns the bytes with which a server begins a connection. */
  public static ByteBuf preface() {
    return Unpooled.wrappedBuffer(RelayHandshake.PREFACE.getBytes(UTF_8));
  }

  /**
   * Takes over a connection that has sent the preface.
   *
   * @param proven runs when the peer has proved that it is a server of the cluster
   */
  public void accept(Channel channel, Runnable proven) {
    String broker = shard.services().identity().name();
    ChannelPipeline pipeline = channel.pipeline();
    var _ =
        CompletableFuture.supplyAsync(() -> keyOf(broker), listener.threads().blocking())
            .whenCompleteAsync(
                (found, failure) -> {
                  if (failure != null) {
                    pipeline.fireExceptionCaught(
                        new IOException("the shard's key is unreadable", failure));
                  } else if (channel.isActive()) {
                    pipeline.addBefore(
                        pipeline.lastContext().name(),
                        "handshake",
                        new RelayHandshake(
                            false,
                            found,
                            broker,
                            random,
                            () -> {
                              proven.run();
                              serve(channel);
                            }));
                  }
                },
                channel.eventLoop());
  }

  private byte[] keyOf(String broker) {
    if (key.isEmpty()) {
      key = directory.key(directory.brokers().indexOf(broker), RelayHandshake.KEY_PURPOSE);
    }
    return key.orElseThrow();
  }

  private void serve(Channel channel) {
    CallHandler handler = new CallHandler(channel);
    handler.install(channel.pipeline());
    handlers.add(handler);
    var _ = channel.closeFuture().addListener(_ -> handlers.remove(handler));
    if (listener.traffic().requests().isClosed()) {
      handler.goAway();
    }
  }

  /**
   * Tells the other servers which calls this shard still answers, so that no call has an unknown
   * outcome. Call after the listener has stopped accepting.
   */
  public void goAway() {
    handlers.forEach(CallHandler::goAway);
  }

  private void reportRefusal(InetSocketAddress client, String reason) {
    listener.traffic().count(TrafficMetric.ACCESS_DENIED_TOTAL);
    listener.faults().report(PeerFaultLog.Kind.ACCESS, client, ForeignText.inOneLine(reason));
  }

  /** The calls of one server. */
  private final class CallHandler extends RelayFrameHandler {

    private final Channel channel;
    private final RelayCodec codec = new RelayCodec();
    private long lastId;
    private boolean goingAway;

    CallHandler(Channel channel) {
      this.channel = channel;
    }

    /** The listener then waits until the peer has its responses, and has closed the connection. */
    void goAway() {
      InFlightRequestCounter requests = listener.traffic().requests();
      requests.began();
      var _ = channel.closeFuture().addListener(_ -> requests.ended());
      channel
          .eventLoop()
          .execute(() -> {
            goingAway = true;
            var _ = write(channel, GOING_AWAY, lastId, new byte[0]);
          });
    }

    @Override
    void onFrame(int type, long id, ByteReader payload) {
      if (type != CALL || goingAway) {
        return;
      }
      lastId = id;
      try {
        run(
            id,
            ShardOperations.find(payload.uint8())
                .orElseThrow(() ->
                    new BrokerException(
                        ErrorCode.NOT_SERVING,
                        "the broker's server does not support this request",
                        "Finish the upgrade of all servers.")),
            payload);
      } catch (RuntimeException e) {
        // Top-level handler: one call must not end the connection.
        fail(id, e);
      }
    }

    private <Q, R> void run(long id, ShardOperation<Q, R> operation, ByteReader payload) {
      HttpCaller caller =
          codec.readCaller(
              payload, shard.services(), RelayServer.this::reportRefusal, channel::isActive);
      Q request = operation.requestCodec().reader().apply(payload);
      var _ =
          shard
              .serve(operation, caller, request)
              .thenAcceptAsync(
                  result -> {
                    ByteWriter out = new ByteWriter();
                    operation.resultCodec().apply(request).writer().accept(result, out);
                    ChannelFuture written = write(channel, RESULT, id, out.toArray());
                    if (request instanceof ReceiveCall call
                        && result instanceof LeasedBatch batch) {
                      releaseIfLost(
                          written,
                          caller,
                          new ShardOperations.Undelivered(call, batch.deliveries()));
                    }
                  },
                  channel.eventLoop())
              .whenComplete((_, failure) -> {
                if (failure != null) {
                  fail(id, failure);
                }
              });
    }

    private void releaseIfLost(
        ChannelFuture written, HttpCaller caller, ShardOperations.Undelivered messages) {
      var _ =
          written.addListener(_ -> {
            if (!written.isSuccess()) {
              var _ = shard.serve(ShardOperations.RELEASE, caller, messages);
            }
          });
    }

    private void fail(long id, Throwable failure) {
      if (channel.isActive()) {
        var _ = write(channel, FAILURE, id, RelayCodec.writeFailure(problems.apply(failure)));
      }
    }
  }
}
