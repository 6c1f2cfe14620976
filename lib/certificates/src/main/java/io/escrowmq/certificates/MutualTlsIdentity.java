package io.escrowmq.certificates;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * A server's certificate and key for mutual TLS, with the certificate authorities by which the
 * server verifies its peers.
 *
 * @param authorities the authorities that this peer trusts
 */
public record MutualTlsIdentity(TlsIdentity identity, List<X509Certificate> authorities) {

  public MutualTlsIdentity {
    authorities = List.copyOf(authorities);
  }

  /**
   * Reads the identity from a certificate, its key and the authorities. On a reload, a certificate
   * that the authorities did not sign is rejected, because the peers would refuse this server. The
   * first read skips that check, and leaves the refusal to the peers. Use one reader per {@link
   * RenewedFiles}.
   */
  public static final class Reader implements RenewedFiles.Loader<MutualTlsIdentity> {

    private boolean renewed;

    @Override
    public MutualTlsIdentity of(List<byte[]> contents)
        throws IOException, GeneralSecurityException {
      MutualTlsIdentity read =
          new MutualTlsIdentity(
              TlsIdentity.of(contents.get(0), contents.get(1)),
              TlsIdentity.certificates(contents.get(2)));
      if (renewed) {
        read.identity().requireSignedBy(read.authorities());
      }
      renewed = true;
      return read;
    }
  }
}
