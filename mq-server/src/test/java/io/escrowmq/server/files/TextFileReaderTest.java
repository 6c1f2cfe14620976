package io.escrowmq.server.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.escrowmq.codec.TextFileReader;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads the same text in the encodings and line endings that different editors write. */
final class TextFileReaderTest {

  private static final int ROUNDS = 5_000;

  @TempDir private Path directory;

  @Test
  void aSecretIsWhatWasTyped() throws IOException {
    for (byte[] saved : saved("geheim-größe ${x}")) {
      Path file = Files.write(directory.resolve("secret"), saved);
      assertThat(TextFileReader.firstLine(file)).isEqualTo("geheim-größe ${x}");
    }
  }

  @Test
  void anyTextSurvivesEveryEncoding() throws IOException {
    Random random = new Random(Seeds.seed("PlainTextTest"));
    for (int round = 0; round < ROUNDS; round++) {
      String text = "k" + text(random);
      for (byte[] saved : saved(text)) {
        assertThat(TextFileReader.decode(saved).strip()).isEqualTo(text.strip());
      }
    }
  }

  /** Any input yields either a text or an error with a remedy. */
  @Test
  void anyBytesAreReadOrRefused() {
    Random random = new Random(Seeds.seed("PlainTextTest bytes"));
    for (int round = 0; round < ROUNDS; round++) {
      byte[] bytes = new byte[random.nextInt(12)];
      random.nextBytes(bytes);
      try {
        assertThat(TextFileReader.decode(bytes)).hasSizeLessThanOrEqualTo(bytes.length);
      } catch (IOException e) {
        assertThat(e).hasMessageStartingWith("line ").hasMessageEndingWith("as UTF-8");
      }
    }
  }

  @Test
  void anotherEncodingIsRefusedWithItsLine() {
    byte[] latin1 = "one\ntwo\ngröße\n".getBytes(StandardCharsets.ISO_8859_1);
    assertThatExceptionOfType(IOException.class)
        .isThrownBy(() -> TextFileReader.decode(latin1))
        .withMessage("line 3 has a character that is not UTF-8; save the file as UTF-8");
  }

  @Test
  void utf16WithoutAByteOrderMarkIsNotGuessed() {
    assertThatExceptionOfType(IOException.class)
        .isThrownBy(() -> TextFileReader.decode("secret".getBytes(StandardCharsets.UTF_16LE)))
        .withMessageContainingAll("line 1 has a zero byte", "save the file as UTF-8");
  }

  @Test
  void theLastCharacterOfAPlaneIsValid() throws IOException {
    String text = Character.toString(0x1F3FF) + "\uFFFD";
    assertThat(TextFileReader.decode(text.getBytes(StandardCharsets.UTF_8))).isEqualTo(text);
  }

  /** Returns the text as saved by a Linux editor, and by Notepad in its encodings. */
  private static List<byte[]> saved(String text) throws IOException {
    String lines = text + "\r\n";
    byte[] utf8 = lines.getBytes(StandardCharsets.UTF_8);
    byte[] little = lines.getBytes(StandardCharsets.UTF_16LE);
    byte[] big = lines.getBytes(StandardCharsets.UTF_16BE);
    return List.of(
        (" \t" + text + "  ").getBytes(StandardCharsets.UTF_8),
        utf8,
        join(new byte[] {(byte) 0xEF, (byte) 0xBB, (byte) 0xBF}, utf8),
        join(new byte[] {(byte) 0xFF, (byte) 0xFE}, little),
        join(new byte[] {(byte) 0xFE, (byte) 0xFF}, big));
  }

  private static byte[] join(byte[] mark, byte[] text) throws IOException {
    ByteArrayOutputStream joined = new ByteArrayOutputStream();
    joined.write(mark);
    joined.write(text);
    return joined.toByteArray();
  }

  private static String text(Random random) {
    StringBuilder text = new StringBuilder();
    int length = random.nextInt(20);
    while (text.length() < length) {
      int character =
          random.nextInt(4) == 0 ? random.nextInt(0x20, 0x2_0000) : random.nextInt(32, 127);
      if (Character.isDefined(character) && !isSurrogate(character)) {
        text.appendCodePoint(character);
      }
    }
    return text.toString();
  }

  private static boolean isSurrogate(int character) {
    return character >= Character.MIN_SURROGATE && character <= Character.MAX_SURROGATE;
  }
}
