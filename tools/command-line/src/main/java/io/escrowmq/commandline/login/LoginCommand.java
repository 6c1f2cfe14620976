package io.escrowmq.commandline.login;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.AdminApiResponse;
import io.escrowmq.commandline.rest.SavedSessions;
import io.escrowmq.commandline.text.JsonText;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code mq login}: opens a session at the server, as the web console does. The server contacts the
 * OpenID provider and keeps the tokens, so the command line needs neither its own OpenID client
 * registration nor the provider's certificate.
 */
@Command(
    name = "login",
    description =
        "Logs in through the server's OpenID provider in a browser, or with --user and"
            + " a password. Later commands use the session until it ends.")
public final class LoginCommand implements Callable<Integer> {

  static final String SESSION = "/api/v1/session";
  private static final String FLOW_COOKIE = "escrowmq_login";

  @Mixin AdminApiClient api = new AdminApiClient();

  @Option(
      names = "--user",
      paramLabel = "NAME",
      description = "Log in with the password of this LDAP account or local user")
  @Nullable String user;

  @Option(
      names = "--secret-file",
      paramLabel = "FILE",
      description = "With --user: read the password from this file instead of the terminal")
  @Nullable Path secretFile;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = "Port on 127.0.0.1 for the OpenID redirect; default: any free port")
  int port;

  @Override
  public Integer call() {
    if (user == null ? secretFile != null : port != 0) {
      throw CliException.usage(
          "--secret-file needs --user, and --port cannot be combined with --user",
          "Use --user for a password, or neither --user nor --secret-file for a browser.");
    }
    AdminApiResponse reply = user == null ? inBrowser() : withPassword(user);
    JsonNode session = reply.body();
    if (!session.path("asked").asBoolean(false)) {
      return api.print(session, api.base() + " does not authenticate users: nothing to do");
    }
    api.sessions()
        .save(
            api.base(),
            new SavedSessions.Session(
                reply.cookie(SavedSessions.COOKIE), session.path("csrf").asString()));
    if (api.hasOwnCredentials()) {
      api.err()
          .println(
              "mq: commands ignore this session while a token, MQ_USER or a context's user is set");
    }
    String roles = JsonText.joined(session.path("roles"));
    return api.print(
        ((ObjectNode) session).without("csrf"),
        "Logged in at %s as %s; roles: %s"
            .formatted(
                api.base(), session.path("user").asString(), roles.isEmpty() ? "none" : roles));
  }

  private AdminApiResponse withPassword(String name) {
    return api.exchange("POST", SESSION, Map.of("user", name, "secret", secret(name)), Map.of());
  }

  private AdminApiResponse inBrowser() {
    if (!api.exchange("GET", SESSION + "/methods", null, Map.of())
        .body()
        .path("oidc")
        .asBoolean()) {
      throw CliException.usage(
          api.base() + " has no OpenID provider",
          "Log in with a password: './mq login --user NAME'.");
    }
    try (RedirectListener listener = RedirectListener.open(port)) {
      String redirectUri = listener.uri();
      AdminApiResponse started =
          api.exchange(
              "POST", SESSION + "/oidc/start", Map.of("redirectUri", redirectUri), Map.of());
      String url = started.body().path("url").asString();
      api.err().println("Open this address in a browser, and log in:");
      api.err().println("  " + url);
      api.err()
          .println(
              "If the browser runs on another machine, it then fails to open "
                  + redirectUri
                  + ": paste its whole address here.");
      ProviderResponse response =
          listener.await(ProviderResponse.parse(url).state(), api.environment().in());
      if (response.code().isEmpty()) {
        throw new CliException(
            ExitCode.NO_PERMISSION, "the provider refused the login: " + response.error(), "");
      }
      return api.exchange(
          "POST",
          SESSION + "/oidc/finish",
          Map.of("redirectUri", redirectUri, "state", response.state(), "code", response.code()),
          Map.of("Cookie", FLOW_COOKIE + "=" + started.cookie(FLOW_COOKIE)));
    }
  }

  @SuppressWarnings("SystemConsoleNull") // System.console() may return null
  private String secret(String name) {
    if (secretFile != null) {
      try {
        return TextFileReader.firstLine(secretFile);
      } catch (IOException e) {
        throw CliException.usage(
            "cannot read a password from " + secretFile + " (" + e + ")",
            "Specify a readable text file.");
      }
    }
    Console console = System.console();
    char[] typed =
        console != null && console.isTerminal()
            ? console.readPassword("Password of %s: ", name)
            : null;
    if (typed == null) {
      throw CliException.usage(
          "no password was typed on a terminal",
          "Pass the password in a file: --secret-file FILE.");
    }
    return new String(typed);
  }
}
