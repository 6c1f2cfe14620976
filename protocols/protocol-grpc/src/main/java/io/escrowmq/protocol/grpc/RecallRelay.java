package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc;
import io.escrowmq.protocol.grpc.v2.RecallMessageRequest;
import io.escrowmq.protocol.grpc.v2.RecallMessageResponse;
import io.escrowmq.protocol.net.PeerTrustManager;
import io.escrowmq.protocol.net.TlsMode;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;

/**
 * Forwards requests to recall (cancel) a delayed message to the brokers, when this listener is only
 * a name server. The Java and C# clients send such requests to the endpoint from which they get
 * their routes. The brokers of the topic are tried in turn, with the client's identity and
 * signature; only the broker that has the message recalls it. Blocks.
 */
final class RecallRelay {

  private static final int TIMEOUT_SECONDS = 2;

  private final GrpcSettings settings;

  RecallRelay(GrpcSettings settings) {
    this.settings = settings;
  }

  RecallMessageResponse recall(RecallMessageRequest call, GrpcCaller from) {
    String topic = ResourceNames.topic(call.getTopic());
    // Checks the permission here, with the client's address, which a remote broker does not see.
    from.services().topics().requireToSend(topic);
    List<InetSocketAddress> brokers =
        from.routes().of(topic).stream()
            .flatMap(route -> route.broker().address(GrpcProtocolProvider.ID).stream())
            .toList();
    RecallMessageResponse refusal =
        RecallMessageResponse.newBuilder()
            .setStatus(
                GrpcStatuses.status(Code.TOPIC_NOT_FOUND, "no broker has the topic " + topic))
            .build();
    for (InetSocketAddress broker : brokers) {
      RecallMessageResponse response = forward(broker, call, from);
      if (response.getStatus().getCode() == Code.OK) {
        return response;
      }
      // A broker that did not respond may be the one with the message, so its error takes
      // precedence.
      if (refusal.getStatus().getCode() != Code.INTERNAL_SERVER_ERROR) {
        refusal = response;
      }
    }
    return refusal;
  }

  private RecallMessageResponse forward(
      InetSocketAddress broker, RecallMessageRequest call, GrpcCaller from) {
    ManagedChannel channel = channel(broker);
    try {
      return MessagingServiceGrpc.newBlockingStub(channel)
          .withInterceptors(
              MetadataUtils.newAttachHeadersInterceptor(identityHeaders(from.headers())))
          .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
          .recallMessage(call);
    } catch (StatusRuntimeException e) {
      if (e.getCause() instanceof SSLException) {
        return RecallMessageResponse.newBuilder()
            .setStatus(
                GrpcStatuses.status(
                    Code.INTERNAL_SERVER_ERROR,
                    ("the certificate of the broker at %s, which may have the message, cannot be"
                            + " verified. Give all servers the same certificate, or set"
                            + " %s.tls-authority")
                        .formatted(broker, GrpcSettings.PREFIX)))
            .build();
      }
      return RecallMessageResponse.newBuilder()
          .setStatus(
              GrpcStatuses.status(
                  Code.INTERNAL_SERVER_ERROR,
                  ("the broker at %s, which may have the message, does not answer (%s), so"
                          + " it is unknown whether the message was recalled. Try again")
                      .formatted(broker, e.getStatus().getCode())))
          .build();
    } finally {
      channel.shutdownNow();
    }
  }

  private ManagedChannel channel(InetSocketAddress broker) {
    NettyChannelBuilder builder = NettyChannelBuilder.forAddress(broker);
    if (settings.tls() == TlsMode.OFF) {
      return builder.usePlaintext().build();
    }
    try {
      return builder.sslContext(clientContext()).overrideAuthority("broker").build();
    } catch (IOException | GeneralSecurityException e) {
      throw new CallException(
          Code.INTERNAL_SERVER_ERROR,
          "the recall cannot be forwarded, because this server cannot read its certificate files: "
              + e);
    }
  }

  /**
   * Creates the TLS context for a connection to a broker. The files are read each time, so that
   * renewed certificates apply.
   */
  private SslContext clientContext() throws IOException, GeneralSecurityException {
    SslContextBuilder context = GrpcSslContexts.forClient();
    if (settings.authority().isPresent()) {
      context.trustManager(PeerTrustManager.ofAuthority(settings.authority().get()));
    } else if (settings.certificate().isPresent()) {
      context.trustManager(
          PeerTrustManager.ofOwnCertificate(Path.of(settings.certificate().get().certificate())));
    } else {
      // The broker is not verified: without a configured certificate, each server generates a
      // self-signed one. An attacker who can intercept this connection gets the client's replayable
      // signature, as on the client's own connection. Operators prevent both by configuring a
      // certificate.
      context.trustManager(InsecureTrustManagerFactory.INSTANCE);
    }
    return context.build();
  }

  /** Returns the headers that identify the client. */
  private static Metadata identityHeaders(Metadata headers) {
    Metadata named = new Metadata();
    for (String name : headers.keys()) {
      if (name.startsWith("x-mq-") || name.equals("authorization")) {
        Metadata.Key<String> key = GrpcAuthenticator.headerKey(name);
        String value = headers.get(key);
        if (value != null) {
          named.put(key, value);
        }
      }
    }
    return named;
  }
}
