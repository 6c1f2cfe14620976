package io.escrowmq.storage.raft.library;

import io.escrowmq.certificates.MutualTlsIdentity;
import io.escrowmq.certificates.RenewedFiles;
import io.escrowmq.certificates.TlsIdentity;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mutual TLS between members. Any peer with a certificate from the members' authority is a member,
 * regardless of the name in the certificate. Renewed files apply to new connections; open
 * connections continue. Thread-safe.
 */
public final class MemberTls implements MemberAuthentication {

  private static final Logger log = LoggerFactory.getLogger(MemberTls.class);
  private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};

  private final Path certificate;
  private final RenewedFiles<Contexts> files;

  private record Contexts(SslContext accepting, SslContext connecting) {}

  private MemberTls(Path certificate, RenewedFiles<Contexts> files) {
    this.certificate = certificate;
    this.files = files;
  }

  /**
   * Reads the PEM files: this member's certificate chain, its key without a password, and the
   * authority that signs only members' certificates (several during a rotation). Throws if the
   * files are unusable.
   */
  public static MemberTls read(Path certificate, Path key, Path authority) {
    try {
      MutualTlsIdentity.Reader reader = new MutualTlsIdentity.Reader();
      return new MemberTls(
          certificate,
          new RenewedFiles<>(
              List.of(certificate, key, authority), contents -> contexts(reader.of(contents))));
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "must name readable PEM files, the key without a password: " + e.getMessage(), e);
    }
  }

  private static Contexts contexts(MutualTlsIdentity own) throws SSLException {
    TlsIdentity identity = own.identity();
    return new Contexts(
        SslContextBuilder.forServer(identity.key(), identity.chain())
            .trustManager(own.authorities())
            .clientAuth(ClientAuth.REQUIRE)
            .protocols(PROTOCOLS)
            .build(),
        SslContextBuilder.forClient()
            .keyManager(identity.key(), identity.chain())
            .trustManager(own.authorities())
            .endpointIdentificationAlgorithm(null)
            .protocols(PROTOCOLS)
            .build());
  }

  /** Reloads changed files and logs the outcome. */
  @Override
  public void refresh() {
    switch (files.refresh()) {
      case SAME -> {}
      case RENEWED -> log.info("the members' certificate {} was renewed", certificate);
      case REFUSED ->
          log.warn(
              "the changed certificate for members, {}, or its key or authority cannot be"
                  + " used ({}); new connections still use the previous certificate. Provide"
                  + " matching PEM files.",
              certificate,
              files.problem().orElse(""));
    }
  }

  @Override
  public List<ChannelHandler> accepting() {
    return handlers(files.current().accepting());
  }

  @Override
  public List<ChannelHandler> connecting() {
    return handlers(files.current().connecting());
  }

  private static List<ChannelHandler> handlers(SslContext context) {
    // Keep handshakes off the threads that carry heartbeats, because a returning member opens
    // several connections at once.
    return List.of(context.newHandler(ByteBufAllocator.DEFAULT, MemberTls::handshake));
  }

  private static void handshake(Runnable step) {
    Thread _ = Thread.ofPlatform().daemon().name("member-handshake").start(step);
  }
}
