package io.escrowmq.commandline.context;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.server.files.OwnerOnlyPermissions;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.exc.UnrecognizedPropertyException;
import tools.jackson.databind.json.JsonMapper;

/**
 * The file in which an operating system account keeps its contexts (saved servers and credentials).
 * Only that account can read the file.
 */
public record ContextFile(Path path) {

  private static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .build();

  private static final Set<PosixFilePermission> READ_BY_OTHERS =
      Set.of(PosixFilePermission.GROUP_READ, PosixFilePermission.OTHERS_READ);

  /**
   * Returns the contexts file below {@code XDG_CONFIG_HOME}, or else {@code $HOME/.config}; empty
   * if neither variable is set.
   */
  public static Optional<ContextFile> in(CommandEnvironment environment) {
    return environment
        .variable("XDG_CONFIG_HOME")
        .map(Path::of)
        .filter(Path::isAbsolute)
        .or(() -> environment.variable("HOME").map(home -> Path.of(home, ".config")))
        .map(folder -> new ContextFile(folder.resolve("escrowmq").resolve("contexts.json")));
  }

  /** Returns the account's contexts; none if there is no file. */
  public static SavedContexts readIn(CommandEnvironment environment) {
    return in(environment).map(ContextFile::read).orElse(SavedContexts.NONE);
  }

  SavedContexts read() {
    if (!Files.exists(path)) {
      return SavedContexts.NONE;
    }
    try {
      SavedContexts saved = parse(TextFileReader.read(path));
      requirePrivate(saved);
      return saved;
    } catch (UnrecognizedPropertyException e) {
      throw unusable("it has the unknown member '" + e.getPropertyName() + "'");
    } catch (JacksonException e) {
      // Reports only the line number, because Jackson's message may quote a secret.
      int line = e.getLocation() == null ? 0 : e.getLocation().getLineNr();
      throw unusable(line > 0 ? "line " + line + " is not valid JSON" : "a value has a wrong type");
    } catch (IOException e) {
      throw unusable(e.toString());
    }
  }

  private SavedContexts parse(String text) {
    JsonNode tree = JSON.readTree(text);
    if (tree.path("version").asInt(0) != SavedContexts.VERSION) {
      throw unusable(
          "its 'version' is not "
              + SavedContexts.VERSION
              + "; a later release may have written it");
    }
    if (!tree.path("contexts").isArray()) {
      throw unusable("it has no list 'contexts'");
    }
    Set<String> names = new HashSet<>();
    for (JsonNode context : tree.path("contexts")) {
      if (!context.path("name").isString()
          || !context.path("server").isString()
          || !names.add(context.path("name").asString())) {
        throw unusable("each context needs a 'server' and a 'name' of its own");
      }
    }
    return JSON.treeToValue(tree, SavedContexts.class);
  }

  private void requirePrivate(SavedContexts saved) throws IOException {
    if (saved.contexts().stream().anyMatch(context -> context.secret() != null)
        && OwnerOnlyPermissions.permissionsOfOthers(path).stream()
            .anyMatch(READ_BY_OTHERS::contains)) {
      throw CliException.usage(
          path + " holds a secret, and other accounts can read it",
          "Run 'chmod 600 " + path + "', and change the secret if others may have seen it.");
    }
  }

  private CliException unusable(String reason) {
    return CliException.usage(
        "cannot read the contexts in " + path + ": " + reason,
        "Correct or delete the file. A command with --server does not read it.");
  }

  /** Replaces the file atomically. Concurrent updates run one after another. */
  SavedContexts update(UnaryOperator<SavedContexts> change) throws IOException {
    Path folder = path.toAbsolutePath().resolveSibling("");
    OwnerOnlyPermissions.create(folder);
    try (FileChannel channel =
            FileChannel.open(
                folder.resolve("contexts.lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        FileLock _ = channel.lock()) {
      SavedContexts changed = change.apply(read());
      // The JDK creates a temporary file with permissions for its owner only.
      Path part = Files.createTempFile(folder, "contexts", ".part");
      try {
        String text = JSON.writerWithDefaultPrettyPrinter().writeValueAsString(changed) + "\n";
        Files.writeString(part, text, StandardOpenOption.WRITE, StandardOpenOption.SYNC);
        Files.move(part, path, StandardCopyOption.ATOMIC_MOVE);
      } finally {
        Files.deleteIfExists(part);
      }
      return changed;
    }
  }
}
