package io.escrowmq.commandline.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.commandline.common.CliException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.net.http.HttpHeaders;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --output}, which sends an export to a file instead of standard output. */
public final class OutputOption {

  @Option(
      names = "--output",
      paramLabel = "FILE",
      description = "Output file (default: standard output)")
  @Nullable Path file;

  /**
   * Writes a response that may be large. A file is created or replaced only after the response is
   * complete.
   *
   * @return the response headers
   */
  public HttpHeaders write(AdminApiClient api, String path, Map<String, Object> query)
      throws IOException {
    if (file == null) {
      PrintWriter out = api.exportOut();
      HttpHeaders headers =
          api.download(path, query, body -> new InputStreamReader(body, UTF_8).transferTo(out));
      api.environment().requireCompleteOutput(out);
      return headers;
    }
    Path part = file.resolveSibling(file.getFileName() + ".part");
    HttpHeaders headers;
    try (OutputStream out = Files.newOutputStream(part)) {
      headers = api.download(path, query, body -> body.transferTo(out));
    } catch (CliException e) {
      Files.deleteIfExists(part);
      throw e;
    }
    Files.move(part, file, StandardCopyOption.REPLACE_EXISTING);
    return headers;
  }

  /**
   * Writes lines that are fetched on demand. A file is created or replaced only after the last
   * line.
   */
  public void writeLines(AdminApiClient api, Stream<String> lines) throws IOException {
    if (file == null) {
      PrintWriter out = api.exportOut();
      lines.forEach(out::println);
      api.environment().requireCompleteOutput(out);
      return;
    }
    Path part = file.resolveSibling(file.getFileName() + ".part");
    try {
      try (PrintWriter out = new PrintWriter(Files.newBufferedWriter(part))) {
        lines.forEach(out::println);
        if (out.checkError()) {
          throw new IOException("cannot write " + part + "; the disk may be full");
        }
      }
      Files.move(part, file, StandardCopyOption.REPLACE_EXISTING);
    } finally {
      Files.deleteIfExists(part);
    }
  }
}
