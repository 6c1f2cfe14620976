package io.escrowmq.commandline.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.net.URLEncoder;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class ProviderResponseTest {

  @Test
  void readsAnyCodeFromAnAddressAndFromARequestLine() {
    long seed = Long.getLong("escrowmq.seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 500; round++) {
      StringBuilder code = new StringBuilder();
      random.ints(1 + random.nextInt(30), 1, 300).forEach(code::appendCodePoint);
      String target = "/?state=s&iss=x&code=" + URLEncoder.encode(code.toString(), UTF_8);
      ProviderResponse expected = new ProviderResponse("s", code.toString(), "");
      assertThat(ProviderResponse.parse("GET " + target + " HTTP/1.1"))
          .as("seed %d", seed)
          .isEqualTo(expected)
          .isEqualTo(ProviderResponse.parse("http://127.0.0.1:1" + target + "#_"));
    }
  }

  @Test
  void onlyACodeOrAnErrorWithTheStateIsAnAnswer() {
    assertThat(ProviderResponse.parse("/?state=s&error=access_denied").answers("s")).isTrue();
    assertThat(ProviderResponse.parse("/?state=t&code=c").answers("s")).isFalse();
    assertThat(ProviderResponse.parse("/auth?state=s").answers("s")).isFalse();
    assertThat(ProviderResponse.parse("/?state=s&code=%").answers("s")).isFalse();
  }

  @FuzzTest
  void anyText(byte[] bytes) {
    String text = new String(bytes, UTF_8);
    assertThat(!ProviderResponse.parse(text).answers("s") || text.contains("state=")).isTrue();
  }
}
