package io.escrowmq.benchmarks;

import apache.rocketmq.v2.HeartbeatRequest;
import apache.rocketmq.v2.HeartbeatResponse;
import apache.rocketmq.v2.MessagingServiceGrpc;
import apache.rocketmq.v2.MessagingServiceGrpc.MessagingServiceBlockingStub;
import apache.rocketmq.v2.MessagingServiceGrpc.MessagingServiceStub;
import apache.rocketmq.v2.ReceiveMessageRequest;
import apache.rocketmq.v2.ReceiveMessageResponse;
import apache.rocketmq.v2.TelemetryCommand;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.apache.rocketmq.shaded.com.google.protobuf.Duration;
import org.apache.rocketmq.shaded.grpc.netty.GrpcSslContexts;
import org.apache.rocketmq.shaded.grpc.netty.NettyChannelBuilder;
import org.apache.rocketmq.shaded.io.grpc.ManagedChannel;
import org.apache.rocketmq.shaded.io.grpc.Metadata;
import org.apache.rocketmq.shaded.io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import org.apache.rocketmq.shaded.io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import org.apache.rocketmq.shaded.io.grpc.stub.MetadataUtils;
import org.apache.rocketmq.shaded.io.grpc.stub.StreamObserver;

/**
 * Opens connections that use RocketMQ's gRPC protocol, with the stubs that are bundled in the
 * official client.
 */
final class GrpcChannels {

  static final Duration LONG_POLL = Duration.newBuilder().setSeconds(20).build();

  /**
   * The deadline of a call. It is longer than a long poll plus the time for which a server is
   * suspended while another is measured.
   */
  private static final int DEADLINE_SECONDS = 120;

  private final String address;
  private final SslContext tls;
  private final boolean encrypted;
  private final ManagedChannel sharedChannel;

  GrpcChannels(String address, boolean encrypted) throws SSLException {
    this.address = address;
    this.encrypted = encrypted;
    this.tls =
        GrpcSslContexts.forClient().trustManager(InsecureTrustManagerFactory.INSTANCE).build();
    this.sharedChannel = channel();
  }

  String address() {
    return address;
  }

  /** Returns a blocking stub for single requests. All such stubs share one connection. */
  MessagingServiceBlockingStub blocking(String clientId) {
    return MessagingServiceGrpc.newBlockingStub(sharedChannel)
        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(clientId)))
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  /** Opens a dedicated connection for a client. */
  ClientConnection open(String clientId) {
    return new ClientConnection(
        MessagingServiceGrpc.newStub(channel())
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers(clientId))));
  }

  private ManagedChannel channel() {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget("dns:///" + address).directExecutor().disableRetry();
    return (encrypted ? builder.sslContext(tls) : builder.usePlaintext()).build();
  }

  private static Metadata headers(String clientId) {
    Metadata headers = new Metadata();
    put(headers, "x-mq-client-id", clientId);
    put(headers, "x-mq-language", "JAVA");
    put(headers, "x-mq-client-version", "5.2.0");
    put(headers, "x-mq-protocol", "v2");
    return headers;
  }

  private static void put(Metadata headers, String name, String value) {
    headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
  }

  /** The calls of one client. */
  record ClientConnection(MessagingServiceStub stub) {

    /**
     * Opens the long-lived telemetry stream, which carries the settings, and sends the first
     * command.
     */
    void telemetry(
        TelemetryCommand first,
        Consumer<TelemetryCommand> onResponse,
        Consumer<Throwable> failure) {
      stub.telemetry(new ResponseObserver<>(onResponse, () -> {}, failure)).onNext(first);
    }

    void heartbeat(
        HeartbeatRequest request, Consumer<HeartbeatResponse> answer, Consumer<Throwable> failure) {
      stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
          .heartbeat(request, new ResponseObserver<>(answer, () -> {}, failure));
    }

    void receive(ReceiveMessageRequest request, Runnable end, Consumer<Throwable> failure) {
      stub.withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
          .receiveMessage(
              request, new ResponseObserver<ReceiveMessageResponse>(_ -> {}, end, failure));
    }
  }

  private record ResponseObserver<T>(Consumer<T> answer, Runnable end, Consumer<Throwable> failure)
      implements StreamObserver<T> {

    @Override
    public void onNext(T value) {
      answer.accept(value);
    }

    @Override
    public void onError(Throwable cause) {
      failure.accept(cause);
    }

    @Override
    public void onCompleted() {
      end.run();
    }
  }
}
