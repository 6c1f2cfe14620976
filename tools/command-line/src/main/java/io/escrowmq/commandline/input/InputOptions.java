package io.escrowmq.commandline.input;

import io.escrowmq.commandline.common.CliException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say where messages are read from, and how. */
public final class InputOptions {

  /** The formats of the input. */
  enum Format {
    LINES,
    JSONL,
    CSV;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Option(
      names = {"-f", "--file"},
      paramLabel = "FILE",
      description = "Read the messages from this file; - is standard input")
  @Nullable Path file;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "${COMPLETION-CANDIDATES}. Default: by the file's extension; jsonl for the output of"
              + " tail and consume; otherwise lines")
  @Nullable Format format;

  @Option(
      names = "--encoding",
      paramLabel = "NAME",
      description = "For example windows-1252 or GBK; default: UTF-8")
  @Nullable Charset encoding;

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      description =
          "For the format lines: the separator between key and body. The key is also the"
              + " ordering key; \\t is a tab")
  @Nullable String keySeparator;

  @Option(
      names = "--separator",
      paramLabel = "CHAR",
      description =
          "For the format csv: the column separator (default: comma, semicolon, tab or"
              + " pipe, detected from the header); \\t is a tab")
  @Nullable String separator;

  @Option(
      names = "--whole-record",
      description =
          "For the formats jsonl and csv: send the whole record as the body; a CSV row"
              + " becomes a JSON object")
  boolean wholeRecord;

  @Option(
      names = "--key-field",
      paramLabel = "NAME",
      description = "Use this field as the key and the ordering key; implies --whole-record")
  @Nullable String keyField;

  @Option(
      names = "--whole-file",
      description = "Send the file or standard input as one message, byte for byte")
  boolean wholeFile;

  /** Returns the file; empty for standard input. */
  public Optional<Path> file() {
    return Optional.ofNullable(file).filter(path -> !path.toString().equals("-"));
  }

  /** Whether any of these options is given. */
  public boolean isGiven() {
    return wholeFile || file != null || describesRecords();
  }

  /** Whether an option says how the input is divided or decoded. */
  boolean describesRecords() {
    return wholeRecord
        || Stream.of(format, encoding, keySeparator, separator, keyField)
            .anyMatch(Objects::nonNull);
  }

  boolean wholeRecord() {
    return wholeRecord || keyField != null;
  }

  /** Returns the format that the option or the file's extension names. */
  Optional<Format> namedFormat() {
    String name = file().map(Path::toString).orElse("").toLowerCase(Locale.ROOT);
    if (format != null) {
      return Optional.of(format);
    }
    return switch (name.substring(Math.max(0, name.lastIndexOf('.')))) {
      case ".jsonl", ".ndjson", ".json" -> Optional.of(Format.JSONL);
      case ".csv", ".tsv" -> Optional.of(Format.CSV);
      default -> Optional.empty();
    };
  }

  /** Refuses the options that do not apply to the format. */
  void check(Format chosen) {
    require(keySeparator == null || chosen == Format.LINES, "--key-separator", "lines", chosen);
    require(separator == null || chosen == Format.CSV, "--separator", "csv", chosen);
    require(
        !wholeRecord() || chosen != Format.LINES,
        keyField == null ? "--whole-record" : "--key-field",
        "jsonl or csv",
        chosen);
  }

  private static void require(boolean applies, String option, String formats, Format chosen) {
    if (!applies) {
      throw CliException.usage(
          option + " does not apply to the format " + chosen,
          "Omit the option, or add --format " + formats + ".");
    }
  }

  Optional<String> keySeparator() {
    Optional<String> text = Optional.ofNullable(keySeparator).map(it -> it.replace("\\t", "\t"));
    if (text.filter(String::isEmpty).isPresent()) {
      throw CliException.usage("--key-separator is empty", "Use a text such as ':'.");
    }
    return text;
  }

  Optional<Character> separator() {
    Optional<String> text = Optional.ofNullable(separator).map(it -> it.replace("\\t", "\t"));
    if (text.filter(it -> !it.matches("[^\"\r\n]") || it.length() != 1).isPresent()) {
      throw CliException.usage(
          "--separator must be one character", "Use for example ';' or '\\t'.");
    }
    return text.map(it -> it.charAt(0));
  }
}
