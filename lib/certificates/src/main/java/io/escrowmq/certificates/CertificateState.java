package io.escrowmq.certificates;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * What a port shows to those who connect.
 *
 * @param port what it is for
 * @param file with the certificate
 * @param ends when clients stop accepting it
 * @param problem why the files as they are now are not in use; empty if they are
 * @param warning what somebody has to do something about; empty if all is well
 */
public record CertificateState(
    String port, String file, Instant ends, Optional<String> problem, Optional<String> warning) {

  /** What helps in every case. */
  public static final String REMEDY =
      "Put a new certificate and its key in place of the old ones: it is in use within seconds.";

  /** Programs that renew certificates have done it by then. */
  private static final Duration SOON = Duration.ofDays(14);

  /** Of a short life, this part. */
  private static final int LAST_PART = 4;

  /**
   * Judges a certificate.
   *
   * @param problem why the files as they are now are not in use
   */
  public static CertificateState of(
      String port, String file, X509Certificate shown, Optional<String> problem, Instant now) {
    Instant ends = shown.getNotAfter().toInstant();
    String subject = "the certificate of " + port + " (" + file + ")";
    Optional<String> warning = Optional.empty();
    if (!ends.isAfter(now)) {
      warning = Optional.of(subject + " ended on " + ends);
    } else if (problem.isPresent()) {
      warning =
          Optional.of(
              ("%s was changed and cannot be used (%s); the old one is shown until it ends"
                      + " on %s")
                  .formatted(subject, problem.get(), ends));
    } else if (Duration.between(now, ends).compareTo(soon(shown)) < 0) {
      warning = Optional.of(subject + " ends on " + ends);
    }
    return new CertificateState(port, file, ends, problem, warning);
  }

  private static Duration soon(X509Certificate shown) {
    Duration life =
        Duration.between(shown.getNotBefore().toInstant(), shown.getNotAfter().toInstant());
    Duration part = life.dividedBy(LAST_PART);
    return part.compareTo(SOON) < 0 ? part : SOON;
  }
}
