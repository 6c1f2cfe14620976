package io.escrowmq.crash.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.crash.ClientJvm;
import io.escrowmq.server.process.ProcessSignals;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Controls one service of the bank, which runs as a child process. Not thread-safe. */
final class BankServiceProcess implements AutoCloseable {

  private BankServiceSettings settings;
  private Process process;

  private BankServiceProcess(BankServiceSettings settings, Process process) {
    this.settings = settings;
    this.process = process;
  }

  static BankServiceProcess start(BankServiceSettings settings) {
    return new BankServiceProcess(settings, launch(settings));
  }

  BankServiceSettings settings() {
    return settings;
  }

  boolean hasEnded() {
    return !process.isAlive();
  }

  /** SIGKILL; returns when the process is gone. */
  void kill() {
    process.destroyForcibly();
    try {
      process.waitFor(30, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Starts a new process for this instance, after the previous one has ended. */
  void restart(long haltAfter) {
    settings = settings.again(haltAfter);
    process = launch(settings);
  }

  void pause() {
    ProcessSignals.pause(process.pid());
  }

  void resume() {
    ProcessSignals.resume(process.pid());
  }

  /** Tells the service to start no new transfers, and to stop halting at fault points. */
  void quiet() {
    try {
      process.getOutputStream().write("quiet\n".getBytes(UTF_8));
      process.getOutputStream().flush();
    } catch (IOException e) {
      // The service has just halted at a fault point. The campaign restarts it, and calls this
      // method again.
      System.out.println(settings.name() + " ended before it could be told to be quiet");
    }
  }

  /** Whether the service has sent its last transfer after {@link #quiet}. */
  boolean isQuiet() {
    return Files.exists(settings.quietNote());
  }

  @Override
  public void close() {
    kill();
  }

  private static Process launch(BankServiceSettings settings) {
    File log = settings.files().resolve(settings.name() + ".log").toFile();
    try {
      return ClientJvm.command(
              List.of("-Xmx96m"),
              BankServiceMain.class,
              settings.toArguments().toArray(String[]::new))
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log))
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot start " + settings.name(), e);
    }
  }
}
