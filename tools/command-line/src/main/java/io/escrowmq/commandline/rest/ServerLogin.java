package io.escrowmq.commandline.rest;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.SecretPrompt;
import io.escrowmq.commandline.context.ServerContext;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;

/**
 * Finds the credentials of a command: in the environment, or else in the context. Credentials are
 * never passed as options, because other users of this machine can see command lines.
 */
record ServerLogin(CommandEnvironment environment, Optional<ServerContext> context) {

  /** Whether {@code MQ_USER} or the context names a user. */
  boolean namesUser() {
    return user().isPresent();
  }

  /** Returns the value of the header Authorization. May prompt for the secret. */
  Optional<String> authorization() {
    return user().flatMap(user -> secret(user).map(secret -> basic(user, secret)));
  }

  private Optional<String> user() {
    return environment.variable("MQ_USER").or(() -> context.map(ServerContext::user));
  }

  private Optional<String> secret(String user) {
    Optional<ServerContext> own = context.filter(it -> user.equals(it.user()));
    // Strips trailing line breaks, because a variable from a Kubernetes Secret keeps the line break
    // of its source file.
    return environment
        .variable("MQ_SECRET")
        .map(secret -> secret.replaceFirst("\\R+\\z", ""))
        .or(() -> own.map(it -> secretOf(it, user)));
  }

  private static String secretOf(ServerContext context, String user) {
    return context
        .readSecret()
        .or(() -> SecretPrompt.ask(user))
        .orElseThrow(() ->
            new CliException(
                ExitCode.NO_PERMISSION,
                "context " + context.name() + " has no secret for " + user,
                "Set MQ_SECRET, or add the secret with './mq context set "
                    + context.name()
                    + " --secret-file FILE'."));
  }

  private static String basic(String user, String secret) {
    byte[] pair = (user + ":" + secret).getBytes(StandardCharsets.UTF_8);
    return "Basic " + Base64.getEncoder().encodeToString(pair);
  }
}
