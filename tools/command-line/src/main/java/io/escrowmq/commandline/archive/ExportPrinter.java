package io.escrowmq.commandline.archive;

import io.escrowmq.archive.offline.ArchiveSearch;
import io.escrowmq.codec.CompressionFormat;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.text.BodyDecoder;
import io.escrowmq.commandline.text.ProgressBar;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.TimeSource;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Prints archived messages as JSON lines, and the progress on standard error. Not thread-safe. */
final class ExportPrinter implements ArchiveSearch.Listener {

  /**
   * Escapes all non-ASCII characters, so that the charset of standard output cannot corrupt an
   * exported message.
   */
  private static final JsonMapper JSON =
      JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  private final CommandEnvironment environment;
  private final PrintWriter out;
  private final PrintWriter err;
  private final ProgressBar progress;
  private long messages;
  private boolean incomplete;

  ExportPrinter(CommandEnvironment environment, PrintWriter out, PrintWriter err) {
    this.environment = environment;
    this.out = out;
    this.err = err;
    this.progress = new ProgressBar(err, TimeSource.system(), TerminalText.isTerminal(), "objects");
  }

  @Override
  public void onMessage(ArchiveSearch.Source source, Message message) {
    ObjectNode line =
        JSON.createObjectNode()
            .put("topic", message.topic())
            .put("broker", source.broker())
            .put(
                "source",
                source.archiveId() + "-" + HexFormat.of().toHexDigits(source.generation()))
            .put("queue", message.queue())
            .put("offset", message.queueOffset())
            .put("storedAt", Instant.ofEpochMilli(message.storeTimeMs()).toString())
            .put("bornAt", Instant.ofEpochMilli(message.bornTimeMs()).toString());
    message.uniqueKey().ifPresent(id -> line.put("uniqueId", id));
    message.tags().ifPresent(tag -> line.put("tag", tag));
    line.putPOJO("keys", message.keys());
    line.putPOJO("properties", MessageProperties.parse(message.propertiesText()));
    putBody(line, message);
    if (TerminalText.isTerminal()) {
      progress.endIfShown();
    }
    out.print(JSON.writeValueAsString(line) + "\n");
    messages++;
  }

  private static void putBody(ObjectNode line, Message message) {
    ByteBuffer body = message.body();
    if ((message.systemFlag() & MessageFormat.FLAG_COMPRESSED) != 0) {
      Optional<ByteBuffer> plain = BodyDecoder.inflate(body, CompressionFormat.MAX_BODY_BYTES);
      if (plain.isEmpty()) {
        line.put(
            "packed",
            CompressionFormat.isZlib(body) ? "zlib" : CompressionFormat.unsupportedFormat(body));
      }
      body = plain.orElse(body);
    }
    Optional<String> text = BodyDecoder.text(body);
    line.put(
        text.isPresent() ? "body" : "bodyBase64",
        text.isPresent() ? text.get() : BodyDecoder.base64(body));
  }

  @Override
  public void onDamage(String description) {
    progress.endIfShown();
    err.println(TerminalText.escape(description));
    incomplete = true;
  }

  @Override
  public void onProgress(long doneObjects, long totalObjects) {
    if (out.checkError()) {
      throw environment.outputFailure(
          "the output cannot be written",
          "Check the free space, or the program that reads the output.");
    }
    progress.set(doneObjects, totalObjects);
    progress.refresh();
  }

  /** Returns the number of printed messages. Throws if objects were missing or damaged. */
  long finish() {
    progress.endIfShown();
    err.println("messages: " + messages);
    if (incomplete) {
      throw new CliException(
          ExitCode.INCOMPLETE,
          "the output lacks the messages of the objects named above",
          "Put these objects back from a replica of the bucket.");
    }
    return messages;
  }
}
