package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.tx.requests.HalfMessage;
import io.escrowmq.tx.requests.Handle;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class HandlesTest {

  private final Scene scene = new Scene();
  private final Handles handles = new Handles(new byte[32], Randomness.system());

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void everyIngredientMatters() {
    HalfMessage half = scene.half("k");
    byte[] otherSecret = new byte[32];
    otherSecret[31] = 1;
    Set<Handle> distinct = new HashSet<>();
    distinct.add(handles.of(half, "k", 0));
    distinct.add(handles.of(half, "k", 1));
    distinct.add(handles.of(half, "l", 0));
    distinct.add(handles.of(scene.half("bankk", "sender", Scene.QUEUE, "", 0), "", 0));
    distinct.add(handles.of(scene.half("bank", "s", Scene.QUEUE, "k", 0, "other"), "k", 0));
    distinct.add(new Handles(otherSecret, Randomness.system()).of(half, "k", 0));

    assertThat(distinct).hasSize(6);
    assertThat(handles.of(half, "k", 0)).isEqualTo(handles.of(half, "k", 0));
  }

  @Test
  void staysTheSameForEver() {
    assertThat(handles.of(scene.half("k"), "k", 0))
        .as("handles in stores and clients would no longer be found")
        .isEqualTo(Handle.parse("551935846b08f8b146b31e0682ba6272"));
  }

  @Test
  void handlesOfOneKeyLieTogetherAndDifferInTheRest() {
    for (int i = 0; i < 100; i++) {
      String key = "key-" + i;
      KeyPrefix prefix = KeyPrefix.of(key);
      Set<Handle> all =
          Set.of(
              handles.of(scene.half(key), key, 0),
              handles.of(scene.half(key), key, 1),
              handles.of(scene.half("bank", "s", Scene.QUEUE, key, 0, "other"), key, 0),
              handles.joint("bank", key));
      assertThat(all)
          .allMatch(handle -> prefix.isOf(handle.holdId()))
          .allMatch(handle -> prefix.predecessor().compareTo(handle.holdId()) < 0);
      assertThat(prefix.isOf(prefix.predecessor())).isFalse();
      assertThat(all).extracting(Handle::b).doesNotHaveDuplicates();
      assertThat(KeyPrefix.of("other-" + i)).isNotEqualTo(prefix);
    }
  }

  @Test
  void handlesOfOfficialKeysLieInTheOrderOfTheirTimes() {
    String client = "7F0000010B7E2C8D64B2";
    long before = 0;
    for (int second = 1; second < 2_600_000; second += 90_000) {
      String key = client + "%08X%04X".formatted(second * 1000L, second % 7);
      Handle handle = handles.of(scene.half(key), key, 0);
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
      Handle handle = handles.fresh();
      assertThat(handle.a()).isNotNegative();
      assertThat(handle.b()).isNotNegative();
      assertThat(Handle.parse(handle.toString())).isEqualTo(handle);
      assertThat(Handle.of(handle.holdId())).contains(handle);
    }
    assertThatThrownBy(() -> new Handle(-1, 0)).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void theSecretIsMadeOnceAndStays() {
    byte[] first = ServerSecret.load(scene.storage(), Randomness.system());
    assertThat(ServerSecret.load(scene.storage(), Randomness.system())).isEqualTo(first);
    assertThat(first).hasSize(32);
  }
}
