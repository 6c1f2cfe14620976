package io.escrowmq.server.console;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.zip.GZIPOutputStream;

/** A static file of the console, in plain and gzip-compressed form. */
@SuppressWarnings("ArrayRecordComponent") // never compared
record ConsoleFile(String type, byte[] content, byte[] zipped) {

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html;charset=utf-8",
          "css", "text/css;charset=utf-8",
          "js", "text/javascript;charset=utf-8",
          "json", "application/json",
          "svg", "image/svg+xml");

  static ConsoleFile of(String name, byte[] content) throws IOException {
    String extension = name.substring(name.lastIndexOf('.') + 1);
    ByteArrayOutputStream zipped = new ByteArrayOutputStream();
    try (GZIPOutputStream gzip = new GZIPOutputStream(zipped)) {
      gzip.write(content);
    }
    return new ConsoleFile(
        TYPES.getOrDefault(extension, "text/plain;charset=utf-8"), content, zipped.toByteArray());
  }

  /** Returns the content without copying it. The caller must not modify the array. */
  byte[] content(boolean compressed) {
    return compressed ? zipped : content;
  }
}
