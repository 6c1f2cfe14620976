package io.escrowmq.commandline.machine;

import io.escrowmq.certificates.CertificateState;
import io.escrowmq.certificates.TlsIdentity;
import io.escrowmq.server.settings.SettingsReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Checks the certificates that the settings refer to. */
public final class CertificateChecks {

  private static final Pattern SETTING =
      Pattern.compile(".*(\\.tls-certificate|server\\.ssl\\.certificate)");

  private CertificateChecks() {}

  /** Returns one finding for each PEM file. */
  public static List<DoctorFinding> of(SettingsReport report, Instant now) {
    return report.set().stream()
        .filter(line -> SETTING.matcher(line.setting()).matches())
        .map(line -> of(line.setting(), Path.of(line.value().replaceFirst("^file:", "")), now))
        .toList();
  }

  private static DoctorFinding of(String setting, Path file, Instant now) {
    try {
      CertificateState state =
          CertificateState.of(
              setting,
              file.toString(),
              TlsIdentity.certificates(Files.readAllBytes(file)).getFirst(),
              Optional.empty(),
              now);
      return state
          .warning()
          .map(warning -> DoctorFinding.bad("certificate", warning, CertificateState.REMEDY))
          .orElseGet(() -> DoctorFinding.good("certificate", file + " expires on " + state.ends()));
    } catch (IOException | GeneralSecurityException e) {
      return DoctorFinding.bad(
          "certificate",
          setting + ": " + file + " cannot be read (" + e.getMessage() + ")",
          "Run this command as the server's account, or configure a PEM file.");
    }
  }
}
