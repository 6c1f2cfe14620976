package io.escrowmq.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.pkitesting.CertificateBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** When somebody is told about a certificate. */
final class CertificateStateTest {

  private static final Instant BEGINS = Instant.parse("2026-12-01T00:00:00Z");

  private static String warning(int lifeDays, int ageDays, String problem) throws Exception {
    return CertificateState.of(
            "a port",
            "tls.crt",
            new CertificateBuilder()
                .subject("CN=a")
                .setIsCertificateAuthority(true)
                .notBefore(BEGINS)
                .notAfter(BEGINS.plus(Duration.ofDays(lifeDays)))
                .buildSelfSigned()
                .getCertificate(),
            Optional.of(problem).filter(text -> !text.isEmpty()),
            BEGINS.plus(Duration.ofDays(ageDays)))
        .warning()
        .orElse("");
  }

  @Test
  void itsEndIsToldBeforehand() throws Exception {
    assertThat(warning(90, 70, "")).isEmpty();
    assertThat(warning(90, 77, ""))
        .isEqualTo("the certificate of a port (tls.crt) expires on 2027-03-01T00:00:00Z");
    assertThat(warning(90, 90, "")).contains("expired on 2027-03-01");
    assertThat(warning(8, 5, "")).as("of a short life, the last quarter").isEmpty();
    assertThat(warning(8, 7, "")).contains("expires on");
  }

  @Test
  void aChangedOneThatCannotBeUsedIsToldAtOnce() throws Exception {
    assertThat(warning(90, 1, "no key"))
        .contains("cannot be used (no key)", "the previous certificate stays in use");
  }
}
