package io.escrowmq.certificates;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The state of the certificate that a port presents.
 *
 * @param port the purpose of the port
 * @param file the file that contains the certificate
 * @param ends the certificate's expiry time
 * @param problem the reason why the current files are not in use; empty if they are
 * @param warning a problem that requires action; empty if there is none
 */
public record CertificateState(
    String port, String file, Instant ends, Optional<String> problem, Optional<String> warning) {

  /** The advice that operators see with every certificate warning. */
  public static final String REMEDY =
      "Replace the certificate and its key with new ones; the server reloads them within"
          + " seconds.";

  /** The warning period before expiry. Automatic renewal has normally happened by then. */
  private static final Duration WARNING_PERIOD = Duration.ofDays(14);

  /** For a short-lived certificate, the warning period is its lifetime divided by this number. */
  private static final int LIFETIME_DIVISOR = 4;

  /**
   * Evaluates a certificate.
   *
   * @param problem the reason why the current files are not in use
   */
  public static CertificateState of(
      String port,
      String file,
      X509Certificate certificate,
      Optional<String> problem,
      Instant now) {
    Instant ends = certificate.getNotAfter().toInstant();
    String subject = "the certificate of " + port + " (" + file + ")";
    Optional<String> warning = Optional.empty();
    if (!ends.isAfter(now)) {
      warning = Optional.of(subject + " expired on " + ends);
    } else if (problem.isPresent()) {
      warning =
          Optional.of(
              ("%s was changed and cannot be used (%s); the previous certificate stays in"
                      + " use until it expires on %s")
                  .formatted(subject, problem.get(), ends));
    } else if (Duration.between(now, ends).compareTo(warningPeriod(certificate)) < 0) {
      warning = Optional.of(subject + " expires on " + ends);
    }
    return new CertificateState(port, file, ends, problem, warning);
  }

  private static Duration warningPeriod(X509Certificate certificate) {
    Duration life =
        Duration.between(
            certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant());
    Duration part = life.dividedBy(LIFETIME_DIVISOR);
    return part.compareTo(WARNING_PERIOD) < 0 ? part : WARNING_PERIOD;
  }
}
