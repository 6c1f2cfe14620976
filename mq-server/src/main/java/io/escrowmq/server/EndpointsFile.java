package io.escrowmq.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The file {@code <data-dir>/endpoints.json}, which lists the addresses of a running server for
 * scripts and the command line client. The file is created atomically when the server is ready, and
 * deleted on graceful shutdown.
 */
final class EndpointsFile {

  static final String NAME = "endpoints.json";

  /**
   * The key of the REST API's address, written as {@code https://host:port} or {@code http://...}.
   */
  static final String URL = "url";

  /** The key of the REST API's certificate, if there is one, written as DER in Base64. */
  static final String CERTIFICATE = "certificate";

  private static final JsonMapper JSON = new JsonMapper();

  private EndpointsFile() {}

  /**
   * Writes the file with the process id, the version and the address of each listener. A listener's
   * key is its role, such as {@code http} or {@code nameServer}.
   */
  static void write(Path directory, Map<String, String> addresses, String version)
      throws IOException {
    Map<String, Object> content = new LinkedHashMap<>(addresses);
    content.put("pid", ProcessHandle.current().pid());
    content.put("version", version);
    Path temporary = directory.resolve(NAME + ".tmp");
    Files.writeString(temporary, JSON.writeValueAsString(content) + "\n");
    Files.move(
        temporary,
        directory.resolve(NAME),
        StandardCopyOption.ATOMIC_MOVE,
        StandardCopyOption.REPLACE_EXISTING);
  }

  /**
   * Whether the file exists in the directory. False before the server is ready and after shutdown
   * has begun.
   */
  static boolean existsIn(Path directory) {
    return Files.exists(directory.resolve(NAME));
  }

  static void remove(Path directory) throws IOException {
    Files.deleteIfExists(directory.resolve(NAME));
  }

  /**
   * Returns the process id in the directory's endpoints file, if that process is alive and is not
   * the current process.
   */
  static OptionalLong owner(Path directory) {
    Path file = directory.resolve(NAME);
    if (!Files.isReadable(file)) {
      return OptionalLong.empty();
    }
    try {
      JsonNode pid = JSON.readTree(Files.readString(file)).path("pid");
      boolean alive =
          pid.isIntegralNumber()
              && pid.longValue() != ProcessHandle.current().pid()
              && ProcessHandle.of(pid.longValue()).map(ProcessHandle::isAlive).orElse(false);
      return alive ? OptionalLong.of(pid.longValue()) : OptionalLong.empty();
    } catch (IOException | JacksonException e) {
      return OptionalLong.empty(); // unreadable file: the owner is unknown
    }
  }
}
