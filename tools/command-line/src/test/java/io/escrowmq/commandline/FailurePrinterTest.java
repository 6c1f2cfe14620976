package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.spi.storage.StorageException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Command;

/** No failure of a command ends in a stack trace. */
final class FailurePrinterTest {

  @Command(name = "failing")
  private record FailingCommand(Runnable body) implements Runnable {
    @Override
    public void run() {
      body.run();
    }
  }

  private static String errorsOf(Runnable body) {
    StringWriter err = new StringWriter();
    int code =
        Cli.run(
            new FailingCommand(body), new PrintWriter(new StringWriter()), new PrintWriter(err));
    assertThat(code).isEqualTo(ExitCode.FAILED);
    assertThat(err.toString()).hasLineCount(2);
    return err.toString();
  }

  @Test
  void theRemedyOfAWrappedStorageFailureIsPrinted() {
    StorageException noLibrary =
        StorageException.fatal("cannot load RocksDB's native library", "Mount without noexec.");

    assertThat(
            errorsOf(() -> {
              throw new ExceptionInInitializerError(noLibrary);
            }))
        .contains("mq: cannot load RocksDB's native library", "Mount without noexec.");
    assertThat(
            errorsOf(() -> {
              throw new CompletionException(noLibrary);
            }))
        .contains("Mount without noexec.");
  }

  @Test
  void otherFailuresNameTheirRootCauseAndANextStep() {
    assertThat(
            errorsOf(() -> {
              throw new UncheckedIOException(new AccessDeniedException("/backup"));
            }))
        .contains("AccessDeniedException: /backup", "permissions");
    assertThat(
            errorsOf(() -> {
              throw new OutOfMemoryError("Java heap space");
            }))
        .contains("out of memory", "-Xmx");
    assertThat(
            errorsOf(() -> {
              throw new IllegalStateException("a bug");
            }))
        .contains("IllegalStateException: a bug", FailurePrinter.TRACE_PROPERTY);
  }
}
