package io.escrowmq.commandline.context;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.codec.TextFileReader;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A named server, and how to connect to that server.
 *
 * @param server the URL of the REST API
 * @param ca the absolute path of a PEM file, as for {@code --ca}
 * @param broker the broker to address, as for {@code --broker}
 * @param secret the user's secret, if it is saved in the context
 * @param secretFile the absolute path of a file with the user's secret
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ServerContext(
    String name,
    String server,
    @Nullable String ca,
    @Nullable String broker,
    @Nullable String user,
    @Nullable String secret,
    @Nullable String secretFile) {

  /** Returns the user's secret from the context or from its file; empty if there is neither. */
  public Optional<String> readSecret() {
    return secretFile == null ? Optional.ofNullable(secret) : Optional.of(read(secretFile));
  }

  private String read(String path) {
    Path file = Path.of(path);
    if (OwnerOnlyPermissions.isWorldReadable(file)) {
      throw CliException.usage(
          "every account of this machine can read " + file + ", the secret of context " + name,
          "Run: chmod o-r " + file);
    }
    String hint = "Put the secret on the first line of that file, or name another file.";
    try {
      String line = TextFileReader.firstLine(file);
      if (line.isEmpty()) {
        throw CliException.usage(file + ", the secret of context " + name + ", is empty", hint);
      }
      return line;
    } catch (IOException e) {
      throw CliException.usage("cannot read the secret of context " + name + " (" + e + ")", hint);
    }
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return name + " (" + (user == null ? "" : user + " at ") + server + ")";
  }
}
