package io.escrowmq.commandline.archive;

import io.escrowmq.archive.ArchiveOptions;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.offline.ArchiveSearch;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.OutputOption;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.messages.EpochTimes;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Optional;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;

/** The options that select archived messages. */
final class SearchOptions {
  /** The JVM's replacement for an argument's bytes that are outside the locale's character set. */
  private static final char UNDECODABLE = 0xFFFD;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  @Mixin private final BucketOptions bucket = new BucketOptions();

  @Mixin private final OutputOption output = new OutputOption();

  @Parameters(paramLabel = "TOPIC", description = "The topic, which may have been deleted")
  private String topic = "";

  @Option(
      names = "--from",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description =
          "Start of the search, by store time: 2027-03-01 (midnight in UTC), 12h (ago) or"
              + " 2027-03-01T08:00:00+01:00")
  private long fromMs;

  @Option(
      names = "--to",
      paramLabel = "TIME",
      converter = TimeConverter.class,
      description = "End of the search, exclusive")
  private long toMs = Long.MAX_VALUE;

  static final class TimeConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      try {
        return EpochTimes.parseQueryMs("TIME", text, TimeSource.system().nowMs());
      } catch (BrokerException _) {
        throw new TypeConversionException(
            "'"
                + text
                + "' is not a time. Write 2027-03-01 (midnight in UTC), 2027-03-01T08:00:00+01:00, an age such as 12h, or milliseconds since 1970.");
      }
    }
  }

  /** Prints the selected messages, and returns the exit code. */
  int print(Optional<String> key) throws IOException {
    if (fromMs >= toMs) {
      throw new ParameterException(
          command.commandLine(), "--from must be before --to, which is exclusive");
    }
    if (key.filter(it -> it.indexOf(UNDECODABLE) >= 0).isPresent()) {
      throw new ParameterException(
          command.commandLine(),
          "--key has characters that the locale cannot decode. Run the command with LC_ALL=C.UTF-8.");
    }
    return output.print(command.commandLine().getOut(), out -> search(key, out));
  }

  private int search(Optional<String> key, PrintWriter out) {
    ArchiveOptions archive = bucket.read();
    ExportPrinter printer =
        new ExportPrinter(CommandEnvironment.of(command), out, command.commandLine().getErr());
    try (Bucket opened = archive.bucket().get()) {
      if (new ArchiveSearch(opened, new ArchiveSearch.Criteria(topic, key, fromMs, toMs), printer)
              .run()
          == 0) {
        throw new CliException(
            ExitCode.NOT_FOUND,
            archive.url() + " has no objects of topic " + topic,
            "Check the name and the address; './mq archive status' shows the messages that are not uploaded yet.");
      }
    }
    long messages = printer.finish();
    return messages == 0 && key.isPresent() ? ExitCode.NOT_FOUND : ExitCode.OK;
  }
}
