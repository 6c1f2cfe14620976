package io.escrowmq.commandline.rest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.net.http.HttpHeaders;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.function.Function;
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
    try (OutputStream out = OwnerOnlyPermissions.open(part, TRUNCATE_EXISTING)) {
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
    boolean _ =
        writeFile(
            file,
            out -> {
              lines.forEach(out::println);
              return true;
            });
  }

  /**
   * Runs an export that prints text, and returns its result. A file is created or replaced only if
   * the export returns.
   */
  public <T> T print(PrintWriter standardOutput, Function<PrintWriter, T> export)
      throws IOException {
    return file == null ? export.apply(standardOutput) : writeFile(file, export);
  }

  private static <T> T writeFile(Path file, Function<PrintWriter, T> export) throws IOException {
    Path part = file.resolveSibling(file.getFileName() + ".part");
    try {
      T result;
      try (PrintWriter out =
          new PrintWriter(OwnerOnlyPermissions.open(part, TRUNCATE_EXISTING), false, UTF_8)) {
        result = export.apply(out);
        if (out.checkError()) {
          throw new IOException("cannot write " + part + "; the disk may be full");
        }
      }
      Files.move(part, file, StandardCopyOption.REPLACE_EXISTING);
      return result;
    } finally {
      Files.deleteIfExists(part);
    }
  }
}
