package io.escrowmq.protocol.net;

import io.escrowmq.certificates.RenewedFiles;
import io.escrowmq.certificates.TlsIdentity;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
    this(files, Optional.empty(), protocol);
  }

  /**
   * Reads the files of a port that may ask its clients for certificates; blocks. The file of their
   * authorities is reloaded with the others.
   */
  public ReloadingSslContext(
      TlsFiles files,
      Optional<ClientCertificates> clients,
      UnaryOperator<SslContextBuilder> protocol) {
    this.files = files;
    List<Path> paths = new ArrayList<>(List.of(Path.of(files.certificate()), Path.of(files.key())));
    clients.ifPresent(it -> paths.add(Path.of(it.authorities())));
    try {
      this.contexts = new RenewedFiles<>(paths, contents -> context(contents, clients, protocol));
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the TLS certificate %s or its key %s cannot be used: %s"
              .formatted(files.certificate(), files.key(), e.getMessage()),
          "Both must be readable PEM files, the key without a password",
          e);
    }
  }

  private static SslContext context(
      List<byte[]> contents,
      Optional<ClientCertificates> clients,
      UnaryOperator<SslContextBuilder> protocol)
      throws IOException, GeneralSecurityException {
    TlsIdentity identity = TlsIdentity.of(contents.get(0), contents.get(1));
    SslContextBuilder builder =
        SslContextBuilder.forServer(identity.key(), identity.chain())
            .protocols("TLSv1.3", "TLSv1.2");
    if (clients.isPresent()) {
      builder
          .trustManager(authorities(contents.get(2), clients.get()))
          .clientAuth(clients.get().required() ? ClientAuth.REQUIRE : ClientAuth.OPTIONAL);
    }
    return protocol.apply(builder).build();
  }

  private static List<X509Certificate> authorities(byte[] content, ClientCertificates clients)
      throws GeneralSecurityException {
    try {
      return TlsIdentity.certificates(content);
    } catch (GeneralSecurityException e) {
      throw new GeneralSecurityException(
          "the clients' authorities in "
              + clients.authorities()
              + " are unreadable: "
              + e.getMessage(),
          e);
    }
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
                  + " PEM files, with the key without a password",
              files.certificate(),
              files.key(),
              contexts.problem().orElse(""));
    }
  }
}
