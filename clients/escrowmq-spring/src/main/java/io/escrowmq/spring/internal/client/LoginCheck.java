package io.escrowmq.spring.internal.client;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.ProtocolCodes;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Finds out whether the application can log in, with a request that needs no permission and names
 * no topic. A broker that does not answer, or whose certificate has expired, is an outage and not a
 * refusal. Thread-safe.
 */
public final class LoginCheck {
  /** Less than the default timeout of a Kubernetes probe. */
  private static final long WAIT_MS = 500;

  private final SharedClient client;
  private CompletableFuture<?> running = CompletableFuture.completedFuture(null);
  private volatile Optional<String> refusal = Optional.empty();

  public LoginCheck(SharedClient client) {
    this.client = client;
  }

  /**
   * Returns the reason if a log-in fails on a secret or a certificate, and none succeeds. Returns
   * the previous result while a check waits for a server.
   */
  public Optional<String> refusal() {
    Wire wire;
    try {
      wire = client.wire();
    } catch (IllegalArgumentException | IllegalStateException e) {
      return Optional.of("the client cannot start: " + e.getMessage());
    }
    start(wire).ifPresent(check -> BoundedWait.await(check, WAIT_MS));
    return refusal.or(() -> wire.outage().flatMap(LoginCheck::reason));
  }

  private synchronized Optional<CompletableFuture<?>> start(Wire wire) {
    if (!running.isDone()) {
      return Optional.empty();
    }
    running =
        wire.allBrokers()
            .thenCompose(brokers -> askAll(wire, brokers))
            .exceptionally(LoginCheck::reason)
            .thenAccept(found -> refusal = found);
    return Optional.of(running);
  }

  private static CompletableFuture<Optional<String>> askAll(Wire wire, List<String> brokers) {
    CompletableFuture<Optional<String>> result = new CompletableFuture<>();
    CompletableFuture<Optional<String>> refused =
        CompletableFuture.completedFuture(Optional.empty());
    for (String broker : brokers) {
      CompletableFuture<Optional<String>> one =
          wire.storeIdentity(broker)
              .handle((identity, failure) -> {
                if (failure != null) {
                  return reason(failure);
                }
                result.complete(Optional.empty());
                return Optional.empty();
              });
      refused = refused.thenCombine(one, (first, next) -> first.or(() -> next));
    }
    return result.applyToEither(refused, found -> result.getNow(found));
  }

  private static Optional<String> reason(Throwable failure) {
    Throwable reported =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    if (CauseChain.find(reported, CertificateExpiredException.class).isPresent()) {
      return Optional.empty();
    }
    boolean refused =
        (reported instanceof ClientException e && Wire.code(e) == ProtocolCodes.NO_PERMISSION)
            || CauseChain.find(reported, CertificateException.class).isPresent();
    return refused
        ? Optional.of(
            "the application cannot log in; check escrowmq.client.user, secret and ssl: "
                + reported.getMessage())
        : Optional.empty();
  }
}
