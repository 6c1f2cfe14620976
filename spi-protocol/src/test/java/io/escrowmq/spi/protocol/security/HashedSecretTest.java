package io.escrowmq.spi.protocol.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The hashes were made with mosquitto_passwd 2.0.11. */
final class HashedSecretTest {

  private static final String PBKDF2 =
      "$7$101$1SpjtccncKK2urBq$pp+Lcl0JsEujFi8nHmAO94QUXCbQ8WZSqWLWaZdIEB5cYhdduDAhAMb2QO6bfG62ywVDPY7wB0ozay14ec5BgA==";
  private static final String SHA_512 =
      "$6$GV14iWeefJsJBo8R$fD3masNNavR7oCdGlkxRevinUYc5NjEDhfAr6EfDg2e56I3fmP9Q2eKL2aaqIgmhMtsmoVbwDmFmdKdh/DI7bA==";

  @Test
  void aHashVerifiesOnlyItsPassword() {
    Secret pbkdf2 = Secret.ofHash(PBKDF2).orElseThrow();
    Secret sha512 = Secret.ofHash(SHA_512).orElseThrow();

    assertThat(pbkdf2.is("pässword 1")).isTrue();
    assertThat(sha512.is("secret-of-bert")).isTrue();
    assertThat(Stream.of("", "!", "password 1", PBKDF2, SHA_512))
        .noneMatch(guess -> pbkdf2.is(guess) || sha512.is(guess) || Secret.NONE.is(guess));
    assertThat(pbkdf2).isNotEqualTo(new Secret(PBKDF2));
  }

  @Test
  void otherHashesAreRefused() {
    assertThat(
            Stream.of(
                "$argon2id$v=19$m=19456,t=2,p=1$c2FsdA$aGFzaA",
                PBKDF2.replace("$101$", "$10001$"),
                SHA_512.substring(0, SHA_512.length() - 4),
                SHA_512.replace("GV14", "G=14")))
        .allMatch(hash -> Secret.ofHash(hash).isEmpty());
  }

  @Test
  void aHashIsNeverAKey() {
    Principal user =
        new Principal(
            new User(
                "bert",
                Secret.ofHash(SHA_512).orElseThrow(),
                User.Type.NORMAL,
                User.Status.ENABLED),
            new Acl("bert", List.of(), List.of()));

    assertThat(user.canSign()).isFalse();
    assertThatIllegalStateException().isThrownBy(() -> user.newMac("HmacSHA1"));
    assertThatIllegalStateException().isThrownBy(user::sharedKey);
  }
}
