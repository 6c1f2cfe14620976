package io.escrowmq.commandline;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.node.NodeStartException;
import io.escrowmq.node.StorageCopyException;
import io.escrowmq.node.backup.BackupException;
import io.escrowmq.node.plugin.PluginException;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.copy.CopyFailure;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Prints the failure of a command as a cause and a remedy, without a stack trace. */
final class FailurePrinter {

  /** The system property that adds the stack trace. */
  static final String TRACE_PROPERTY = "escrowmq.stack-traces";

  private static final int MAX_CAUSES = 16;

  private FailurePrinter() {}

  /** Prints the failure and returns the exit code. */
  static int print(Throwable failure, PrintWriter err) {
    List<Throwable> chain =
        Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES).toList();
    CliException explained =
        chain.stream()
            .flatMap(cause -> withRemedy(cause).stream())
            .findFirst()
            .orElseGet(() -> unexpected(chain.getLast()));
    String message = String.valueOf(explained.getMessage());
    if (!message.isEmpty()) {
      err.println("mq: " + TerminalText.escape(message));
    }
    if (!explained.hint().isEmpty()) {
      err.println("    " + TerminalText.escape(explained.hint()));
    }
    if (Boolean.getBoolean(TRACE_PROPERTY)) {
      failure.printStackTrace(err);
    }
    return explained.exitCode();
  }

  private static Optional<CliException> withRemedy(Throwable failure) {
    return switch (failure) {
      case CliException known -> Optional.of(known);
      case StorageException e -> failed(e, e.remedy());
      case StorageCopyException e -> failed(e, e.remedy());
      case BackupException e -> failed(e, e.remedy());
      case ArchiveException e -> failed(e, e.remedy());
      case CopyFailure e -> failed(e, e.remedy());
      case BrokerException e -> failed(e, e.remedy());
      case NodeStartException e -> failed(e, e.remedy());
      case PluginException e -> failed(e, e.remedy());
      case OutOfMemoryError e ->
          Optional.of(
              new CliException(
                  ExitCode.FAILED,
                  "the command ran out of memory: " + e.getMessage(),
                  "Give the command a larger heap, for example MQ_JAVA_OPTS=-Xmx2g."));
      default -> Optional.empty();
    };
  }

  private static Optional<CliException> failed(Throwable failure, String remedy) {
    return Optional.of(
        new CliException(ExitCode.FAILED, String.valueOf(failure.getMessage()), remedy));
  }

  private static CliException unexpected(Throwable rootCause) {
    String cause =
        rootCause.getClass().getSimpleName()
            + (rootCause.getMessage() == null ? "" : ": " + rootCause.getMessage());
    String details = "MQ_JAVA_OPTS=-D" + TRACE_PROPERTY + "=true";
    return rootCause instanceof IOException
        ? new CliException(
            ExitCode.FAILED,
            "input or output failed (" + cause + ")",
            "Check the path, its permissions and the free space. For details, set " + details + ".")
        : new CliException(
            ExitCode.FAILED,
            "the command failed unexpectedly (" + cause + ")",
            "Repeat the command with " + details + ", and report the output as a bug.");
  }
}
