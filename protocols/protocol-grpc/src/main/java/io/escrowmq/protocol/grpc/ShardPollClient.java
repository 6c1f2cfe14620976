package io.escrowmq.protocol.grpc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.protobuf.ByteString;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc;
import io.escrowmq.protocol.grpc.v2.ReceiveMessageRequest;
import io.escrowmq.protocol.grpc.v2.ReceiveMessageResponse;
import io.escrowmq.protocol.net.TlsMode;
import io.escrowmq.spi.protocol.AdvertisedAddress;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Asks the other shards whether they have messages for a consumer, over one connection to each.
 * Thread-safe.
 */
final class ShardPollClient implements AutoCloseable {

  /** The service that only servers call. */
  static final String SERVICE = "escrowmq.v1.ShardService";

  /**
   * Waits like a receive, but leases nothing; the status is OK if the receive would find messages.
   */
  static final MethodDescriptor<ReceiveMessageRequest, ReceiveMessageResponse> HAS_MESSAGES =
      MessagingServiceGrpc.getReceiveMessageMethod().toBuilder()
          .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, "HasMessages"))
          .setSchemaDescriptor(null)
          .build();

  private static final Duration TIMEOUT = ShardWatcher.POLL_TIME.plusSeconds(3);

  private final TlsMode tls;

  /** By broker name. Guarded by this. */
  private final Map<String, Peer> peers = new HashMap<>();

  private boolean closed;

  /** A connection to a shard, and the key that proves to the shard that a server calls. */
  private record Peer(InetSocketAddress address, ManagedChannel channel, ByteString key) {}

  ShardPollClient(TlsMode tls) {
    this.tls = tls;
  }

  /** Waits up to {@link ShardWatcher#POLL_TIME} for messages on the named broker. Blocks. */
  boolean hasMessages(String broker, ReceiveMessageRequest receive, GrpcCaller from) {
    Peer peer = peer(broker, from.routes().shardDirectory().orElseThrow());
    List<ReceiveMessageResponse> parts = new ArrayList<>();
    try {
      ClientCalls.blockingServerStreamingCall(
              ClientInterceptors.intercept(
                  peer.channel(),
                  MetadataUtils.newAttachHeadersInterceptor(
                      ShardCallProofs.headers(peer.key().toByteArray(), from))),
              HAS_MESSAGES,
              CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toMillis(), MILLISECONDS),
              receive)
          .forEachRemaining(parts::add);
    } catch (StatusRuntimeException e) {
      // The channel's own backoff would outlast the restart of the other server.
      drop(broker, peer);
      throw e;
    }
    Code code = parts.getFirst().getStatus().getCode();
    if (code == Code.UNAUTHORIZED) {
      drop(broker, peer); // a restored shard can have another key
    }
    return code == Code.OK;
  }

  private Peer peer(String broker, ShardDirectory directory) {
    int shard = directory.brokers().indexOf(broker);
    InetSocketAddress address = directory.address(shard, GrpcProtocolProvider.ID).orElseThrow();
    Peer known = known(broker, address);
    return known != null
        ? known
        : connect(broker, address, directory.key(shard, ShardCallProofs.PURPOSE).orElseThrow());
  }

  private synchronized @Nullable Peer known(String broker, InetSocketAddress address) {
    Peer known = peers.get(broker);
    return known != null && known.address().equals(address) ? known : null;
  }

  private synchronized Peer connect(String broker, InetSocketAddress address, byte[] key) {
    if (closed) {
      throw new IllegalStateException("the listener is closed");
    }
    Peer peer = known(broker, address);
    if (peer == null) {
      peer = new Peer(address, channel(address), ByteString.copyFrom(key));
      Peer moved = peers.put(broker, peer);
      if (moved != null) {
        moved.channel().shutdownNow();
      }
    }
    return peer;
  }

  private synchronized void drop(String broker, Peer peer) {
    peers.remove(broker, peer);
    peer.channel().shutdownNow();
  }

  private ManagedChannel channel(InetSocketAddress address) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(AdvertisedAddress.hostOf(address), address.getPort());
    if (tls == TlsMode.OFF) {
      return builder.usePlaintext().build();
    }
    try {
      // The certificate is not verified, because servers need not share an authority. A call has no
      // message and no secret of a client, and a forged answer only ends a wait early.
      return builder
          .sslContext(
              GrpcSslContexts.forClient()
                  .trustManager(InsecureTrustManagerFactory.INSTANCE)
                  .build())
          .overrideAuthority("broker")
          .build();
    } catch (SSLException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    peers.values().forEach(peer -> peer.channel().shutdownNow());
    peers.clear();
  }
}
