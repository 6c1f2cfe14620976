package io.escrowmq.server.settings;

import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.broker.settings.MaskedFields;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.codec.TextFileReader;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts the operator's security settings to the broker's settings. */
final class SecuritySettingsFactory {

  private SecuritySettingsFactory() {}

  /**
   * Checks that {@link #from} will succeed, and that features that need users have authentication
   * enabled.
   *
   * @throws NodeStartException if a check fails
   */
  static void check(EscrowSettings settings) {
    if (settings.transactions().fourEyes() && !settings.security().enabled()) {
      throw new NodeStartException(
          "The four-eyes rule needs users",
          "escrowmq.transactions.four-eyes",
          "without escrowmq.security.enabled anyone can claim to be a second operator",
          "Enable security (see docs/operating/security.md), or disable the rule.");
    }
    SecuritySettings _ = from(settings);
  }

  /**
   * Converts the settings, reading the secret's file if there is one.
   *
   * @throws NodeStartException if security is enabled without an administrator, or the
   *     administrator's secret is missing or too short, or the key file cannot be used
   */
  static SecuritySettings from(EscrowSettings settings) {
    AccessSettings security = settings.security();
    return new SecuritySettings(
        security.enabled(),
        administrator(security),
        security.auditRetention(),
        keys(security),
        maskedFields(security),
        settings.protocols().values().stream()
            .anyMatch(it -> it.containsKey("tls-client-authorities")));
  }

  private static MaskedFields maskedFields(AccessSettings security) {
    String setting = "escrowmq.security.masked-fields";
    if (!security.enabled() && !security.maskedFields().isBlank()) {
      throw invalid(
          setting,
          "without escrowmq.security.enabled anyone can consume the unmasked messages",
          "Enable security (see docs/operating/security.md), or remove the setting.");
    }
    try {
      return MaskedFields.parse(security.maskedFields());
    } catch (IllegalArgumentException e) {
      throw invalid(
          setting,
          String.valueOf(e.getMessage()),
          "Write rules like payments*:payer.iban,card;*:password. Arrays need no brackets.");
    }
  }

  private static Optional<User> administrator(AccessSettings security) {
    String name = security.adminUser();
    if (name == null || name.isBlank()) {
      if (security.enabled()) {
        throw invalid(
            "escrowmq.security.enabled=true",
            "there is no administrator, so no user could log in to create other users",
            "Set escrowmq.security.admin-user, and set escrowmq.security.admin-secret-file"
                + " to a file that contains the user's secret.");
      }
      return Optional.empty();
    }
    if (!name.matches("[A-Za-z0-9_.@%|-]{1,64}")) {
      throw invalid(
          "escrowmq.security.admin-user",
          "the value is not a valid user name",
          "Use 1 to 64 letters, digits and _ . @ % | -");
    }
    Secret secret = secret(security);
    if (secret.reveal().length() < User.MIN_SECRET_LENGTH) {
      throw invalid(
          "the secret of escrowmq.security.admin-user",
          secret.isEmpty() ? "it is missing" : "it is short enough to be guessed",
          "Put a secret of at least "
              + User.MIN_SECRET_LENGTH
              + " characters in a file, and set escrowmq.security.admin-secret-file to that"
              + " file.");
    }
    return Optional.of(new User(name, secret, User.Type.SUPER, User.Status.ENABLED));
  }

  private static KeyRingSource keys(AccessSettings security) {
    @Nullable Path file = security.encryptionKeyFile();
    return file == null ? KeyRingSource.NONE : EncryptionKeyFile.open(file);
  }

  private static Secret secret(AccessSettings security) {
    @Nullable Path file = security.adminSecretFile();
    if (file == null) {
      String text = security.adminSecret();
      return new Secret(text == null ? "" : text);
    }
    try {
      return new Secret(TextFileReader.firstLine(file));
    } catch (IOException e) {
      throw new NodeStartException(
          "The administrator's secret cannot be read",
          "escrowmq.security.admin-secret-file=" + file,
          e.toString(),
          "Specify a text file that the server can read.",
          e);
    }
  }

  private static NodeStartException invalid(String where, String why, String remedy) {
    return new NodeStartException("Security is not set up", where, why, remedy);
  }
}
