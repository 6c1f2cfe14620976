package io.escrowmq.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Stored rows and signatures depend on these values. */
final class HashFunctionsTest {

  @Test
  void sha256HashesTheUtf8Encoding() {
    assertThat(HashFunctions.sha256("10 €"))
        .asHexString()
        .isEqualToIgnoringCase("42e0f727907981f2aa63bbcab8ae4df59ee91c346a5d6b7ec0d09069f1c4af2f");
  }

  @Test
  void md5HexIsUpperCaseAndLeavesTheBufferUnread() {
    ByteBuffer bytes = UTF_8.encode("abc");

    assertThat(HashFunctions.md5Hex(bytes)).isEqualTo("900150983CD24FB0D6963F7D28E17F72");
    assertThat(bytes.remaining()).isEqualTo(3);
  }

  @Test
  void hmacUsesSha256AndTheKey() {
    assertThat(HashFunctions.newHmacSha256("key".getBytes(UTF_8)).doFinal("abc".getBytes(UTF_8)))
        .asHexString()
        .isEqualToIgnoringCase("9c196e32dc0175f86f4b1cb89289d6619de6bee699e4c378e68309ed97a1a6ab");
  }

  @Test
  void crc32cCoversAllParts() {
    assertThat(HashFunctions.crc32c(UTF_8.encode("1234"), UTF_8.encode("56789")))
        .isEqualTo(0xE3069283);
  }
}
