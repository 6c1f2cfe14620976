package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.CommandEnvironment.StandardStream;
import io.escrowmq.commandline.messages.MessageFormatter.Format;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.DurationConverter;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that tail and consume share: the output, and when to stop. */
final class ReadOptions {

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "text (default on a terminal), jsonl (default elsewhere; send reads it back), or body")
  @Nullable Format format;

  @Option(
      names = "--output",
      paramLabel = "FILE",
      description = "Append to this file (default: standard output)")
  @Nullable Path file;

  @Option(names = "--limit", paramLabel = "N", description = "Stop after this many messages")
  long limit = Long.MAX_VALUE;

  @Option(
      names = {"-e", "--exit-at-end"},
      description = "Stop when no further message is available")
  boolean exitAtEnd;

  @Option(
      names = "--idle-timeout",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "Stop when no message has arrived for this long, for example 10s")
  @Nullable String idleTimeout;

  /** Checks the options, and opens the output. */
  MessageOutput open(AdminApiClient api, String topic) {
    if (limit < 1) {
      throw CliException.usage("--limit is " + limit, "Use at least 1.");
    }
    CommandEnvironment environment = api.environment();
    boolean terminal = file == null && environment.isTerminal(StandardStream.OUT);
    MessageFormatter formatter = new MessageFormatter(topic, format(api.json, terminal), terminal);
    return file == null
        ? MessageOutput.toStandardOutput(environment.out(), formatter)
        : MessageOutput.toFile(file, formatter);
  }

  private Format format(boolean json, boolean terminal) {
    if (format == null) {
      return terminal && !json ? Format.TEXT : Format.JSONL;
    }
    if (json && format != Format.JSONL) {
      throw CliException.usage("--json contradicts --format " + format, "Use one of them.");
    }
    return format;
  }
}
