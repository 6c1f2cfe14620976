package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.tx.requests.HalfMessage;
import io.escrowmq.tx.requests.TxHandle;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class HandleGeneratorTest {

  private final Scene scene = new Scene();
  private final HandleGenerator handleGenerator =
      new HandleGenerator(new byte[32], RandomBytesSource.system());

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void everyIngredientMatters() {
    HalfMessage half = scene.half("k");
    byte[] otherSecret = new byte[32];
    otherSecret[31] = 1;
    Set<TxHandle> distinct = new HashSet<>();
    distinct.add(handleGenerator.of(half, "k", 0));
    distinct.add(handleGenerator.of(half, "k", 1));
    distinct.add(handleGenerator.of(half, "l", 0));
    distinct.add(handleGenerator.of(scene.half("bankk", "sender", Scene.QUEUE, "", 0), "", 0));
    distinct.add(handleGenerator.of(scene.half("bank", "s", Scene.QUEUE, "k", 0, "other"), "k", 0));
    distinct.add(new HandleGenerator(otherSecret, RandomBytesSource.system()).of(half, "k", 0));

    assertThat(distinct).hasSize(6);
    assertThat(handleGenerator.of(half, "k", 0)).isEqualTo(handleGenerator.of(half, "k", 0));
  }

  @Test
  void staysTheSameForEver() {
    assertThat(handleGenerator.of(scene.half("k"), "k", 0))
        .as("handles in stores and clients would no longer be found")
        .isEqualTo(TxHandle.parse("551935846b08f8b146b31e0682ba6272"));
  }

  @Test
  void handlesOfOneKeyLieTogetherAndDifferInTheRest() {
    for (int i = 0; i < 100; i++) {
      String key = "key-" + i;
      KeyPrefix prefix = KeyPrefix.of(key);
      Set<TxHandle> all =
          Set.of(
              handleGenerator.of(scene.half(key), key, 0),
              handleGenerator.of(scene.half(key), key, 1),
              handleGenerator.of(scene.half("bank", "s", Scene.QUEUE, key, 0, "other"), key, 0),
              handleGenerator.multiMessage("bank", key));
      assertThat(all)
          .allMatch(handle -> prefix.matches(handle.holdId()))
          .allMatch(handle -> prefix.predecessor().compareTo(handle.holdId()) < 0);
      assertThat(prefix.matches(prefix.predecessor())).isFalse();
      assertThat(all).extracting(TxHandle::b).doesNotHaveDuplicates();
      assertThat(KeyPrefix.of("other-" + i)).isNotEqualTo(prefix);
    }
  }

  @Test
  void handlesOfOfficialKeysLieInTheOrderOfTheirTimes() {
    String client = "7F0000010B7E2C8D64B2";
    long before = 0;
    for (int second = 1; second < 2_600_000; second += 90_000) {
      String key = client + "%08X%04X".formatted(second * 1000L, second % 7);
      TxHandle handle = handleGenerator.of(scene.half(key), key, 0);
      assertThat(handle.a()).isGreaterThan(before);
      before = handle.a();
    }
    String sameMoment = client + "%08X%04X".formatted(1000L, 9);
    assertThat(KeyPrefix.of(sameMoment))
        .isNotEqualTo(KeyPrefix.of(client + "%08X%04X".formatted(1000L, 8)));
  }

  @Test
  void bothHalvesArePositive() {
    for (int i = 0; i < 1_000; i++) {
      TxHandle handle = handleGenerator.fresh();
      assertThat(handle.a()).isNotNegative();
      assertThat(handle.b()).isNotNegative();
      assertThat(TxHandle.parse(handle.toString())).isEqualTo(handle);
      assertThat(TxHandle.of(handle.holdId())).contains(handle);
    }
    assertThatThrownBy(() -> new TxHandle(-1, 0)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void theSecretIsMadeOnceAndStays() {
    byte[] first = ServerSecret.load(scene.storage(), RandomBytesSource.system());
    assertThat(ServerSecret.load(scene.storage(), RandomBytesSource.system())).isEqualTo(first);
    assertThat(first).hasSize(32);
  }
}
