package io.escrowmq.server.console;

import io.escrowmq.codec.HashFunctions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/**
 * All files of the console, held in memory (a few hundred kilobytes). Only the files in {@code
 * files} can be requested. The index page refers to the other files under a folder that is named
 * after a hash of their content, so that browsers can cache them indefinitely.
 */
record ConsoleFiles(String version, Map<String, ConsoleFile> files) {

  private static final String FOLDER = "console/";
  private static final String PAGE = "index.html";
  private static final String VERSION_IN_PAGE = "@version@";
  private static final int VERSION_LENGTH = 12;

  /**
   * Reads the files from the class path. There are none if the server is distributed without the
   * console.
   */
  static ConsoleFiles read() throws IOException {
    SortedMap<String, byte[]> contents = new TreeMap<>();
    for (Resource resource :
        new PathMatchingResourcePatternResolver().getResources("classpath*:" + FOLDER + "**")) {
      String url = resource.getURL().toString();
      if (resource.isReadable() && !url.endsWith("/")) {
        contents.put(
            url.substring(url.lastIndexOf(FOLDER) + FOLDER.length()),
            resource.getContentAsByteArray());
      }
    }
    String version = versionOf(contents);
    Map<String, ConsoleFile> files = new HashMap<>();
    for (Map.Entry<String, byte[]> file : contents.entrySet()) {
      files.put(file.getKey(), ConsoleFile.of(file.getKey(), withVersion(file, version)));
    }
    return new ConsoleFiles(version, Map.copyOf(files));
  }

  /** Returns the index page, which loads all other files. */
  Optional<ConsoleFile> page() {
    return Optional.ofNullable(files.get(PAGE));
  }

  /**
   * Returns the file with the path {@code version/name}. Returns empty for another version, so that
   * a browser never caches a file under the wrong version.
   */
  Optional<ConsoleFile> file(String path) {
    return path.startsWith(version + "/")
        ? Optional.ofNullable(files.get(path.substring(version.length() + 1)))
        : Optional.empty();
  }

  private static byte[] withVersion(Map.Entry<String, byte[]> file, String version) {
    return file.getKey().equals(PAGE)
        ? new String(file.getValue(), StandardCharsets.UTF_8)
            .replace(VERSION_IN_PAGE, version)
            .getBytes(StandardCharsets.UTF_8)
        : file.getValue();
  }

  private static String versionOf(SortedMap<String, byte[]> contents) {
    MessageDigest digest = HashFunctions.newSha256();
    contents.forEach((name, content) -> {
      digest.update(name.getBytes(StandardCharsets.UTF_8));
      digest.update(content);
    });
    return HexFormat.of().formatHex(digest.digest()).substring(0, VERSION_LENGTH);
  }
}
