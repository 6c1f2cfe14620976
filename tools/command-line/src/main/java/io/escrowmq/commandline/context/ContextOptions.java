package io.escrowmq.commandline.context;

import static io.escrowmq.commandline.common.CliException.usage;

import io.escrowmq.commandline.common.SecretPrompt;
import io.escrowmq.commandline.machine.PinningTrustManager;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The parts of a context that {@code mq context set} changes. */
final class ContextOptions {

  @Option(names = "--server", paramLabel = "URL", description = "The server's REST API")
  @Nullable String server;

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      description = "PEM file with the TLS server's certificate or its issuer's")
  @Nullable Path ca;

  @Option(
      names = "--broker",
      paramLabel = "NAME",
      description = "The broker to address, if servers share a store")
  @Nullable String broker;

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description =
          "The user name. Without --secret or --secret-file, commands read MQ_SECRET or prompt")
  @Nullable String user;

  @Option(
      names = "--secret",
      description = "Prompt for the secret, and save it in the file that only you can read")
  boolean prompt;

  @Option(
      names = "--secret-file",
      paramLabel = "FILE",
      description = "Each command reads the secret from the first line of this file")
  @Nullable Path secretFile;

  /** Returns the existing context, or a new one, with these options applied. */
  ServerContext applyTo(String name, Optional<ServerContext> existing) {
    ServerContext old = existing.orElse(new ServerContext(name, "", null, null, null, null, null));
    String url = url(Objects.requireNonNullElse(server, old.server()));
    String newUser = changed(user, old.user());
    checkSecretOptions(newUser);
    // Drop the saved secret if the server or the user changes, so that it is never sent to another
    // server or for another user.
    boolean keepSecret =
        url.equals(old.server())
            && Objects.equals(newUser, old.user())
            && !prompt
            && secretFile == null;
    ServerContext context =
        new ServerContext(
            name,
            url,
            changed(absolute(ca), old.ca()),
            changed(broker, old.broker()),
            newUser,
            keepSecret ? old.secret() : promptedSecret(newUser),
            keepSecret ? old.secretFile() : changed(absolute(secretFile), null));
    checkFiles(context);
    return context;
  }

  private void checkSecretOptions(@Nullable String newUser) {
    boolean fromFile = changed(absolute(secretFile), null) != null;
    if (prompt && fromFile) {
      throw usage("--secret and --secret-file are mutually exclusive", "Use one of them.");
    }
    if (newUser == null && (prompt || fromFile)) {
      throw usage("a secret requires a user", "Add --user NAME.");
    }
  }

  private @Nullable String promptedSecret(@Nullable String newUser) {
    return prompt
        ? SecretPrompt.ask(String.valueOf(newUser))
            .orElseThrow(() ->
                usage(
                    "no secret was entered on a terminal",
                    "Without a terminal, name a file with the secret: --secret-file FILE."))
        : null;
  }

  private void checkFiles(ServerContext context) {
    if (secretFile != null) {
      Optional<String> _ = context.readSecret();
    }
    if (ca != null && context.ca() != null) {
      try {
        SSLContext _ = PinningTrustManager.of(ca);
      } catch (IOException | GeneralSecurityException e) {
        throw usage(
            "cannot read certificates from " + ca + " (" + e + ")", "Pass a PEM file with --ca.");
      }
    }
  }

  /**
   * Validates the server's URL, and removes trailing slashes. No error quotes the URL, because it
   * may contain a secret.
   */
  private static String url(String text) {
    String hint = "Use --server with a URL such as https://mq.bank.example:8080.";
    try {
      URI uri = new URI(text);
      if (uri.getRawUserInfo() != null) {
        throw usage("the server's address contains a user", "Name the user with --user.");
      }
      if (!text.matches("(?i)https?://[^?#]+") || uri.getHost() == null) {
        throw usage("the context needs a server address with http:// or https:// and a host", hint);
      }
    } catch (URISyntaxException e) {
      throw usage("the server's address is not valid (" + e.getReason() + ")", hint);
    }
    return text.replaceAll("/+$", "");
  }

  /** Keeps the old value if the option is missing, and removes it if the option is empty. */
  private static @Nullable String changed(@Nullable String option, @Nullable String old) {
    if (option == null) {
      return old;
    }
    return option.isEmpty() ? null : option;
  }

  private static @Nullable String absolute(@Nullable Path file) {
    if (file == null) {
      return null;
    }
    return file.toString().isEmpty() ? "" : file.toAbsolutePath().normalize().toString();
  }
}
