package io.escrowmq.certificates;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * An identity among equals, who know each other by an authority.
 *
 * @param authorities whom this one believes
 */
public record Vouched(Identity identity, List<X509Certificate> authorities) {

  public Vouched {
    authorities = List.copyOf(authorities);
  }

  /**
   * Reads it from a certificate, its key and the authorities. A renewed certificate that they did
   * not sign is refused, because it would cut its owner off; at the first reading the others say
   * so. For one {@link RenewedFiles}.
   */
  public static final class Reader implements RenewedFiles.Use<Vouched> {

    private boolean renewed;

    @Override
    public Vouched of(List<byte[]> contents) throws IOException, GeneralSecurityException {
      Vouched read =
          new Vouched(
              Identity.of(contents.get(0), contents.get(1)),
              Identity.certificates(contents.get(2)));
      if (renewed) {
        read.identity().requireSignedBy(read.authorities());
      }
      renewed = true;
      return read;
    }
  }
}
