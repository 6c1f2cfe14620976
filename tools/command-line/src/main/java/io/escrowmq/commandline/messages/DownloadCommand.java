package io.escrowmq.commandline.messages;

import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment.StandardStream;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import java.io.IOException;
import java.io.OutputStream;
import java.net.http.HttpHeaders;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mq message download}: writes the whole body of one message. */
@Command(name = "download", description = "Writes the whole body of a message, byte for byte.")
public final class DownloadCommand implements Callable<Integer> {
  private static final Pattern SPECIAL_FILE =
      Pattern.compile("\\.(masked|zlib|zstd|lz4|unknown)\\b");

  @Mixin private AdminApiClient api = new AdminApiClient();

  @Parameters(index = "0", paramLabel = "TOPIC")
  private String topic = "";

  @Parameters(index = "1", paramLabel = "QUEUE")
  private int queue;

  @Parameters(index = "2", paramLabel = "OFFSET")
  private long offset;

  @Option(
      names = "--output",
      paramLabel = "FILE",
      description = "Write to this file (default: standard output, unless that is a terminal)")
  private @Nullable Path file;

  @Override
  public Integer call() {
    if (file == null && api.environment().isTerminal(StandardStream.OUT)) {
      throw CliException.usage(
          "a body can contain control characters, so it is not written to a terminal",
          "Add --output FILE, or use './mq message show'.");
    }
    HttpHeaders headers =
        api.download(
            "/api/v1/messages/%s/%s/%s/body".formatted(AdminApiClient.encode(topic), queue, offset),
            Map.of(),
            body -> write(body.readAllBytes()));
    Matcher special = SPECIAL_FILE.matcher(headers.firstValue("Content-Disposition").orElse(""));
    if (special.find()) {
      api.err()
          .println(
              special.group(1).equals("masked")
                  ? "mq: some fields are masked; do not send this body"
                  : "mq: the body is still compressed (" + special.group(1) + ")");
    }
    return ExitCode.OK;
  }

  private void write(byte[] body) {
    try {
      if (file == null) {
        api.environment().out().write(body);
        api.environment().out().flush();
      } else {
        try (OutputStream out = OwnerOnlyPermissions.open(file, TRUNCATE_EXISTING)) {
          out.write(body);
        }
      }
    } catch (IOException e) {
      throw api.environment()
          .outputFailure(
              file == null,
              "cannot write the output (" + e + ")",
              "Check the path and its permissions.");
    }
  }
}
