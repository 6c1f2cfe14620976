package io.escrowmq.protocol.net;

import io.escrowmq.certificates.RenewedFiles;
import io.escrowmq.certificates.TlsIdentity;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the TLS context for the server's certificate and key, and reloads it when their files
 * change. Only new connections use a reloaded context. Thread-safe.
 */
public final class ReloadingSslContext {
  private static final Logger LOG = LoggerFactory.getLogger(ReloadingSslContext.class);

  private final TlsFiles files;
  private final RenewedFiles<SslContext> contexts;

  /**
   * Reads the files; blocks.
   *
   * @param protocol applies the protocol's TLS configuration
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER} if the files cannot be used
   */
  public ReloadingSslContext(TlsFiles files, UnaryOperator<SslContextBuilder> protocol) {
    this.files = files;
    try {
      this.contexts =
          new RenewedFiles<>(
              List.of(Path.of(files.certificate()), Path.of(files.key())),
              contents -> context(TlsIdentity.of(contents.get(0), contents.get(1)), protocol));
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the TLS certificate %s or its key %s cannot be used: %s"
              .formatted(files.certificate(), files.key(), e.getMessage()),
          "Both must be readable PEM files, the key in PKCS#8 without a password",
          e);
    }
  }

  private static SslContext context(TlsIdentity identity, UnaryOperator<SslContextBuilder> protocol)
      throws IOException {
    return protocol
        .apply(
            SslContextBuilder.forServer(identity.key(), identity.chain())
                .protocols("TLSv1.3", "TLSv1.2"))
        .build();
  }

  /** Calls {@link #refresh} at the configured reload interval. */
  public void scheduleRefresh(ListenerThreads threads) {
    threads.everyBlocking(files.reloadInterval(), this::refresh);
  }

  /** Returns the context for new connections. */
  public SslContext current() {
    return contexts.current();
  }

  /** Reloads the files if they have changed; blocks. Unusable files are logged once and ignored. */
  public void refresh() {
    switch (contexts.refresh()) {
      case SAME -> {}
      case RENEWED -> LOG.info("Reloaded the changed TLS certificate from {}", files.certificate());
      case REFUSED ->
          LOG.warn(
              "The changed TLS certificate {} or its key {} cannot be used ({}); new"
                  + " connections still use the previous certificate. Provide a matching pair of"
                  + " PEM files, with the key in PKCS#8 without a password",
              files.certificate(),
              files.key(),
              contexts.problem().orElse(""));
    }
  }
}
