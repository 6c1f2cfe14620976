package io.escrowmq.commandline.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment.StandardStream;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.input.InputException;
import io.escrowmq.commandline.input.InputMessage;
import io.escrowmq.commandline.input.MessageReader;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ProgressBar;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.spi.storage.TimeSource;
import java.io.BufferedOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/** One run of {@link SendCommand} on a file or on standard input. */
final class BulkInputSender {

  private static final int KIB = 1024;

  private final SendCommand options;
  private final AdminApiClient api;
  private final Optional<Path> file;
  private final ResumeToken start;
  private final SendProgressTracker ledger;
  private String interpretation = "";

  BulkInputSender(SendCommand options) {
    this.options = options;
    this.api = options.api;
    this.file = options.input.file();
    this.start = start(options);
    this.ledger = new SendProgressTracker(start);
  }

  private static ResumeToken start(SendCommand options) {
    String key = options.idempotencyKey;
    if (key != null && !key.matches(ResumeToken.KEY)) {
      throw CliException.usage(
          "'" + key + "' cannot be an idempotency key",
          "Use up to 200 letters, digits, dots, hyphens and underscores.");
    }
    if (options.resume == null) {
      return new ResumeToken(key == null ? KeyRandomness.newKey() : key, 0, 0, 0);
    }
    ResumeToken token = ResumeToken.parse(options.resume);
    if (key != null && !key.equals(token.key())) {
      throw CliException.usage(
          "--resume belongs to another idempotency key", "Omit --idempotency-key.");
    }
    return token;
  }

  int run() {
    if (options.dryRun) {
      return print();
    }
    try (ShutdownHook _ = new ShutdownHook(this::reportInterruption)) {
      send();
    } catch (CliException e) {
      throw withStatement(e);
    }
    ledger.close().ifPresent(this::reportSuccess);
    return ExitCode.OK;
  }

  private void send() {
    new BatchSender(api, options.retrier, options.topic, ledger, progress("")).checkTopic();
    if (file.filter(Files::isRegularFile).isPresent()) {
      checkFile(file.get());
    }
    boolean typed = file.isEmpty() && api.environment().isTerminal(StandardStream.IN);
    if (typed) {
      api.err().println("Type one message on each line; Ctrl-D ends.");
    }
    ProgressBar progress = progress("messages");
    BatchSender sender =
        new BatchSender(
            api, options.retrier, options.topic, ledger, typed ? noProgress() : progress);
    try {
      read(sender::add, sender::flush, _ -> {});
      sender.flush();
    } finally {
      progress.endIfShown();
    }
  }

  /**
   * Validates the whole file and counts its messages before sending, so that nothing is sent from a
   * malformed file.
   */
  private void checkFile(Path path) {
    long size = Math.ceilDiv(path.toFile().length(), KIB);
    ProgressBar progress = progress("KiB checked");
    try {
      ledger.setTotal(
          read(
              _ -> {},
              () -> {},
              bytes -> {
                progress.set(Math.ceilDiv(bytes, KIB), size);
                progress.refresh();
              }));
    } finally {
      progress.endIfShown();
    }
  }

  private int print() {
    OutputStream out = new BufferedOutputStream(api.environment().out());
    long count =
        read(
            message -> write(out, TerminalText.escape(message.json()) + "\n", false),
            () -> write(out, "", true),
            _ -> {});
    write(out, "", true);
    api.err().println("would send " + summary(count - start.stored()));
    return ExitCode.OK;
  }

  private static void write(OutputStream out, String text, boolean flush) {
    try {
      out.write(text.getBytes(UTF_8));
      if (flush) {
        out.flush();
      }
    } catch (IOException e) {
      throw new CliException(
          ExitCode.FAILED, "cannot write the output (" + e.getMessage() + ")", "");
    }
  }

  /**
   * Reads the input from its beginning, and returns the number of its messages.
   *
   * @param target receives the messages that no earlier run has stored
   * @param flush runs before a read that would block, and before an error in the input is reported
   * @param bytesRead receives the position in the input after each message
   */
  private long read(Consumer<PendingMessage> target, Runnable flush, LongConsumer bytesRead) {
    String name = file.map(Path::toString).orElse("standard input");
    try (InputStream source =
        file.isPresent() ? new FileInputStream(file.get().toFile()) : api.environment().in()) {
      CountingInputStream in = new CountingInputStream(source, flush);
      MessageReader reader = new MessageReader(in, options.input, options.topic, options.metadata);
      return readAll(
          reader,
          message -> {
            target.accept(message);
            bytesRead.accept(in.count());
          });
    } catch (InputException e) {
      flush.run();
      throw CliException.usage(name + ", " + e.getMessage(), e.hint());
    } catch (IOException | UncheckedIOException e) {
      throw CliException.usage(
          "cannot read " + name + ": " + e.getMessage(), "Check the path and its permissions.");
    }
  }

  private long readAll(MessageReader reader, Consumer<PendingMessage> target) {
    CRC32C checksum = new CRC32C();
    checksum.update(options.topic.getBytes(UTF_8));
    checksum.update(api.broker().orElse("").getBytes(UTF_8));
    long count = 0;
    for (Optional<InputMessage> next = reader.next(); next.isPresent(); next = reader.next()) {
      InputMessage message = next.get();
      checksum.update(message.json().getBytes(UTF_8));
      if (++count > start.stored()) {
        target.accept(new PendingMessage(message.line(), message.json(), checksum.getValue()));
      } else if (count == start.stored()) {
        requireSameInput(checksum.getValue() == start.checksum());
        ledger.skippedTo(message.line());
      }
    }
    requireSameInput(count >= start.stored());
    interpretation = reader.interpretation();
    return count;
  }

  private void requireSameInput(boolean same) {
    if (!same) {
      throw new CliException(
          ExitCode.CONFLICT,
          "the first " + start.stored() + " messages are not those that the earlier run stored",
          "Resume with the same topic, options and input. Only later records may be corrected.");
    }
  }

  private ProgressBar progress(String name) {
    return new ProgressBar(
        api.rawErr(), TimeSource.system(), api.environment().isTerminal(StandardStream.ERR), name);
  }

  /**
   * Returns a progress bar that displays nothing, because a visible bar would overwrite the line
   * that the user is typing.
   */
  private static ProgressBar noProgress() {
    return new ProgressBar(new PrintWriter(Writer.nullWriter()), TimeSource.system(), false, "");
  }

  private String summary(long count) {
    return "%s %s to %s%s"
        .formatted(
            count,
            count == 1 ? "message" : "messages",
            options.topic,
            count == 0 ? "" : " (" + interpretation + ")");
  }

  private void reportSuccess(SendProgressTracker.Outcome outcome) {
    int _ =
        api.print(
            outcome.fields(options.topic, true),
            "sent "
                + summary(outcome.token().stored())
                + (outcome.earlier() == 0
                    ? ""
                    : "; " + outcome.earlier() + " of them were already stored, and not repeated"));
  }

  private void reportInterruption() {
    CliException interrupted = withStatement(new CliException(ExitCode.FAILED, "interrupted", ""));
    api.err().println("\nmq: interrupted\n    " + interrupted.hint());
  }

  /**
   * Returns the failure with a longer hint, which tells the user which messages are stored and how
   * to resume.
   */
  private CliException withStatement(CliException failure) {
    Optional<SendProgressTracker.Outcome> outcome = ledger.close();
    if (outcome.isEmpty()) {
      return failure;
    }
    if (api.json) {
      api.print(outcome.get().fields(options.topic, false));
    }
    String statement = String.join("\n    ", outcome.get().statement());
    return new CliException(
        failure.exitCode(),
        String.valueOf(failure.getMessage()),
        failure.hint().isEmpty() ? statement : failure.hint() + "\n    " + statement);
  }
}
