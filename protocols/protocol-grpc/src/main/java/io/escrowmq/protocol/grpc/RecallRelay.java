package io.escrowmq.protocol.grpc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.escrowmq.protocol.grpc.settings.GrpcSettings;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc;
import io.escrowmq.protocol.grpc.v2.RecallMessageRequest;
import io.escrowmq.protocol.grpc.v2.RecallMessageResponse;
import io.escrowmq.protocol.net.PeerTrustManager;
import io.escrowmq.protocol.net.TlsMode;
import io.grpc.Context;
import io.grpc.Deadline;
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
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BinaryOperator;
import javax.net.ssl.SSLException;

/**
 * Forwards requests to recall (cancel) a delayed message to the brokers, when this listener is only
 * a name server. The Java and C# clients send such requests to the endpoint from which they get
 * their routes. All brokers of the topic get the request at once, with the client's identity and
 * signature, so that an unresponsive broker delays no other; only a broker that has the message
 * recalls it.
 */
final class RecallRelay {

  /** Applies if the client has no deadline, or a later one. */
  private static final long MAX_TIMEOUT_MS = 30_000;

  /** A broker that did not respond may have the message, so its error outranks a refusal. */
  private static final Comparator<RecallMessageResponse> PRECEDENCE =
      Comparator.comparingInt(response ->
          List.of(Code.INTERNAL_SERVER_ERROR, Code.OK).indexOf(response.getStatus().getCode()));

  private final GrpcSettings settings;
  private final Executor blocking;

  RecallRelay(GrpcSettings settings, Executor blocking) {
    this.settings = settings;
    this.blocking = blocking;
  }

  /**
   * Does not block. Call it in the gRPC context of the request, which has the client's deadline.
   */
  CompletionStage<RecallMessageResponse> recall(RecallMessageRequest call, GrpcCaller from) {
    Deadline ofClient = Context.current().getDeadline();
    long leftMs = ofClient == null ? MAX_TIMEOUT_MS : ofClient.timeRemaining(MILLISECONDS);
    // A tenth of the time is reserved for telling the client which broker did not respond.
    Deadline deadline = Deadline.after(Math.min(leftMs, MAX_TIMEOUT_MS) * 9 / 10, MILLISECONDS);
    return CompletableFuture.supplyAsync(() -> forwardToAll(call, from, deadline), blocking)
        .thenCompose(response -> response);
  }

  private CompletionStage<RecallMessageResponse> forwardToAll(
      RecallMessageRequest call, GrpcCaller from, Deadline deadline) {
    String topic = ResourceNames.topic(call.getTopic());
    // Checks the permission here, with the client's address, which a remote broker does not see.
    from.services().topics().requireToSend(topic);
    // Metadata is not thread-safe, so each call gets its own copy from this thread.
    return from.routes().of(topic).stream()
        .flatMap(route -> route.broker().address(GrpcProtocolProvider.ID).stream())
        .map(broker -> {
          Metadata headers = identityHeaders(from.headers());
          return CompletableFuture.supplyAsync(
              () -> forward(broker, call, headers, deadline), blocking);
        })
        .reduce(RecallRelay::merge)
        .orElseThrow(
            () -> new CallException(Code.TOPIC_NOT_FOUND, "no broker has the topic " + topic));
  }

  /** Completes with the first successful response, or with a refusal when both have arrived. */
  private static CompletableFuture<RecallMessageResponse> merge(
      CompletableFuture<RecallMessageResponse> first,
      CompletableFuture<RecallMessageResponse> second) {
    return first
        .applyToEither(second, response -> response)
        .thenCompose(earlier ->
            earlier.getStatus().getCode() == Code.OK
                ? CompletableFuture.completedFuture(earlier)
                : first.thenCombine(second, BinaryOperator.maxBy(PRECEDENCE)));
  }

  private RecallMessageResponse forward(
      InetSocketAddress broker, RecallMessageRequest call, Metadata headers, Deadline deadline) {
    ManagedChannel channel = channel(broker);
    try {
      return MessagingServiceGrpc.newBlockingStub(channel)
          .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
          .withDeadline(deadline)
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
