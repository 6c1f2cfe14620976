package io.escrowmq.server.settings;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.encryption.KeyRingSource.Reading;
import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Key files as editors save them, and files that cannot be used. */
final class EncryptionKeyFileTest {

  private static final String KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
  private static final String ID = "3f72e6f9b3f1627f";

  @TempDir private Path folder;

  private Path write(byte[] content) throws IOException {
    return Files.write(folder.resolve("keys"), content);
  }

  @Test
  void encodingsLineEndsAndInvisibleCharactersDoNotChangeTheKey() throws IOException {
    for (Charset charset : List.of(UTF_8, UTF_16, Charset.forName("x-UTF-16LE-BOM"))) {
      for (String text :
          List.of(KEY, "\uFEFF" + KEY + "\r\n", "# Schlüssel\r\r" + KEY + "\u00A0\u200B # May\r")) {
        Reading reading = EncryptionKeyFile.open(write(text.getBytes(charset))).read();
        assertThat(reading.keys().keys()).as("%s in %s", text, charset).containsOnlyKeys(ID);
      }
    }
  }

  @Test
  void anUnusableFileIsRefusedWithItsCause() throws IOException {
    refused(folder.resolve("absent"), "does not exist");
    refused(folder, "a directory");
    refused(write(new byte[0]), "contains no key");
    refused(write(new byte[] {1, 2, (byte) 0xC3, 4}), "is not text");
    refused(write(new byte[EncryptionKeyFile.MAX_BYTES + 1]), "larger than 64 KiB");
  }

  private static void refused(Path file, String cause) {
    assertThatThrownBy(() -> EncryptionKeyFile.open(file))
        .isInstanceOfSatisfying(
            NodeStartException.class,
            e -> {
              assertThat(e.where()).isEqualTo("escrowmq.security.encryption-key-file=" + file);
              assertThat(e.why()).contains(cause);
              assertThat(e.remedy()).isNotBlank();
            });
  }

  @Test
  void theLastValidKeysStayInUseWhileTheFileIsUnusable() throws IOException {
    Path path = write(KEY.getBytes(UTF_8));
    EncryptionKeyFile file = EncryptionKeyFile.open(path);
    Files.writeString(path, "half of a k");
    assertThat(file.read().keys().active().id()).isEqualTo(ID);
    assertThat(file.read().problem()).isPresent();

    Files.writeString(path, "plaintext\n" + KEY);
    assertThat(file.read().keys().active().key()).isEmpty();
    assertThat(file.read().problem()).isEmpty();
  }
}
