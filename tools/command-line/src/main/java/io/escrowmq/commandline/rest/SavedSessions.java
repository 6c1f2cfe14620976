package io.escrowmq.commandline.rest;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The sessions that {@code login} has opened: one file per server URL, readable only by the account
 * that logged in. A file has one line with the session's id and its CSRF token, and no password.
 */
public record SavedSessions(CommandEnvironment environment) {

  /** The name of the server's session cookie. */
  public static final String COOKIE = "escrowmq_session";

  private static final Pattern LINE = Pattern.compile("([\\w-]+) ([\\w-]+)");

  /** A session at a server. */
  public record Session(String id, String csrf) {

    /** Returns the headers that authenticate a request. */
    public Map<String, String> headers() {
      return Map.of("Cookie", COOKIE + "=" + id, "X-CSRF-Token", csrf);
    }

    /** Omits the secrets. */
    @Override
    public String toString() {
      return "Session";
    }
  }

  /**
   * Returns the folder of the session files, below the state directory of the XDG Base Directory
   * Specification.
   */
  private Optional<Path> folder() {
    return environment
        .variable("XDG_STATE_HOME")
        .map(Path::of)
        .or(() -> environment.variable("HOME").map(home -> Path.of(home, ".local", "state")))
        .map(state -> state.resolve("escrowmq").resolve("sessions"));
  }

  /** Returns the session saved for the server's URL. The session may have expired on the server. */
  public Optional<Session> find(String server) {
    if (folder().isEmpty() || !Files.exists(file(server))) {
      return Optional.empty();
    }
    Path file = file(server);
    try {
      Matcher line = LINE.matcher(TextFileReader.firstLine(file));
      if (!line.matches()) {
        throw new IOException("the file is damaged");
      }
      return Optional.of(new Session(line.group(1), line.group(2)));
    } catch (IOException e) {
      throw failure("read", file, e, "Log in again with './mq login'.");
    }
  }

  /** Saves a session for the server's URL, replacing any previous session. */
  public void save(String server, Session session) {
    Path folder =
        folder()
            .orElseThrow(() ->
                new CliException(
                    ExitCode.FAILED,
                    "there is no folder in which to save the session",
                    "Set HOME or XDG_STATE_HOME."));
    try {
      OwnerOnlyPermissions.create(folder);
      Path draft = Files.createTempFile(folder, "new", ".tmp"); // readable by its owner only
      Files.writeString(draft, session.id() + " " + session.csrf() + "\n");
      Files.move(draft, file(server), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw failure("write", file(server), e, "Set XDG_STATE_HOME to a writable folder.");
    }
  }

  /**
   * Deletes the session saved for the server's URL. Call only after {@link #find} has returned a
   * session.
   */
  public void remove(String server) {
    try {
      Files.deleteIfExists(file(server));
    } catch (IOException e) {
      throw failure("delete", file(server), e, "Delete the file yourself.");
    }
  }

  private Path file(String server) {
    return folder()
        .orElseThrow()
        .resolve(URLEncoder.encode(server, StandardCharsets.UTF_8) + ".session");
  }

  private static CliException failure(String verb, Path file, IOException cause, String hint) {
    return new CliException(
        ExitCode.FAILED, "cannot " + verb + " the session in " + file + " (" + cause + ")", hint);
  }
}
