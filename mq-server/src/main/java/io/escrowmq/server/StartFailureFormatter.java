package io.escrowmq.server;

import io.escrowmq.node.NodeStartException;
import io.escrowmq.node.plugin.PluginException;
import io.escrowmq.server.files.SettingsProblems;
import io.escrowmq.server.settings.SettingsBinder;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.web.server.PortInUseException;
import org.springframework.context.ApplicationContextException;
import org.springframework.core.NestedExceptionUtils;

/**
 * Formats a startup failure as one clear error with the problem, its location, the cause and the
 * remedy. Expected failures have no stack trace.
 */
final class StartFailureFormatter {

  private StartFailureFormatter() {}

  /** Prints the error to standard error, with the stack trace if the error is unexpected. */
  static void print(Throwable failure) {
    System.err.println(text(failure));
    if (expected(failure) == null) {
      failure.printStackTrace();
    }
    System.err.flush();
  }

  /** Returns the text of the error, which lists all problems if there are several. */
  static String text(Throwable failure) {
    @Nullable NodeStartException expected = expected(failure);
    return expected == null
        ? unexpected(failure)
        : "EscrowMQ did not start\n"
            + SettingsProblems.all(expected)
                .map(SettingsProblems::describe)
                .collect(Collectors.joining("\n\n"));
  }

  private static String unexpected(Throwable failure) {
    return "EscrowMQ did not start\n"
        + "  what:    an unexpected error\n"
        + ("  why:     " + failure + "\n")
        + "  do this: report it with the stack trace below";
  }

  private static @Nullable NodeStartException expected(Throwable failure) {
    for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof NodeStartException known) {
        return known;
      }
      if (cause instanceof StorageException.Unavailable store) {
        return new NodeStartException(
            "The store cannot be opened",
            "escrowmq.storage",
            String.valueOf(store.getMessage()),
            store.remedy(),
            store);
      }
      if (cause instanceof PluginException plugin) {
        return new NodeStartException(
            PluginException.SUMMARY, plugin.where(), plugin.why(), plugin.remedy(), plugin);
      }
      if (cause instanceof BindException value) {
        return SettingsBinder.refusal(value);
      }
      if (cause instanceof PortInUseException taken) {
        return new NodeStartException(
            "A port is taken",
            "HTTP port " + taken.getPort(),
            Objects.requireNonNullElse(taken.getMessage(), "another process listens there"),
            "Stop the other process, or choose another port with --server.port=<port> (0 picks a"
                + " free one).",
            taken);
      }
    }
    return restApi(failure);
  }

  /**
   * Returns a readable error if the web server failed to start because of a file or a key, usually
   * one for TLS. Returns null for any other failure.
   */
  private static @Nullable NodeStartException restApi(Throwable failure) {
    @Nullable Throwable cause = failure.getCause();
    Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
    boolean file = root instanceof IOException || root instanceof GeneralSecurityException;
    return failure instanceof ApplicationContextException && cause != null && file
        ? new NodeStartException(
            "The REST API failed to start",
            "settings that begin with server.",
            Objects.requireNonNullElse(cause.getMessage(), cause.toString()),
            "Correct the affected setting, for example server.ssl.certificate.",
            failure)
        : null;
  }
}
