package io.escrowmq.broker.encryption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Every spelling of a key is the same key, and an invalid line is named but never quoted. */
final class KeyRingTest {

  private static final String KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
  private static final String ID = "3f72e6f9b3f1627f";

  @Test
  void everySpellingOfARandomKeyHasOneId() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 200; round++) {
      byte[] key = new byte[EncryptionKey.KEY_BYTES];
      random.nextBytes(key);
      KeyRing ring =
          KeyRing.parse(
              List.of(
                  "# rotated in May",
                  " " + Base64.getEncoder().encodeToString(key) + "\t# new",
                  "",
                  Base64.getUrlEncoder().withoutPadding().encodeToString(key),
                  HexFormat.of().formatHex(key),
                  HexFormat.of().withUpperCase().formatHex(key),
                  KEY));
      assertThat(ring.entries())
          .as("seed %s", seed)
          .extracting(KeyRing.Entry::line)
          .containsExactly(2, 7);
      assertThat(ring.active().id()).isEqualTo(new EncryptionKey(key).id());
    }
  }

  @Test
  void wordsAreReadInAnyLetterCase() {
    KeyRing ring = KeyRing.parse(List.of("Plaintext", KEY, "LOST  00AA00AA00AA00AA"));
    assertThat(ring.active().key()).isEmpty();
    assertThat(ring.keys()).containsOnlyKeys(ID);
    assertThat(ring.lacks("00aa00aa00aa00aa")).isFalse();
    assertThat(ring.lacks("00aa00aa00aa00ab")).isTrue();
  }

  @Test
  void anInvalidFileIsRefusedWithItsCause() {
    refused("the file contains no key", "# nothing", "lost " + ID);
    refused("line 2 is not a key: it has 42 characters", "", KEY.substring(2));
    refused("line 1 is not a key: it contains quotation marks", '"' + KEY + '"');
    refused("line 1 is not a key: it contains more than a key", KEY + KEY);
    refused("line 1 is not a key: it contains more than a key", "key: " + KEY);
    refused("line 1 is not a key: it belongs to a PEM file", "-----BEGIN PRIVATE KEY-----");
    refused("line 2 does not name a lost key", KEY, "lost 3f72");
    refused("key " + ID + " is declared lost, but is on line 1", KEY, "lost " + ID);
    refused(
        "the file contains more than 100 keys",
        IntStream.rangeClosed(0, 100).mapToObj("%064x"::formatted).toArray(String[]::new));
  }

  private static void refused(String cause, String... lines) {
    assertThatThrownBy(() -> KeyRing.parse(List.of(lines)))
        .isInstanceOf(EncryptionKeyException.class)
        .hasMessageStartingWith(cause)
        .hasMessageNotContaining(KEY.substring(4, 12));
  }

  @FuzzTest(maxDuration = "60s")
  void anyTextIsAKeyRingOrIsRefusedWithARemedy(FuzzedDataProvider data) {
    try {
      assertThat(KeyRing.parse(data.consumeRemainingAsString().lines().toList()).entries())
          .isNotEmpty();
    } catch (EncryptionKeyException refused) {
      assertThat(refused.remedy()).isNotBlank();
    }
  }
}
