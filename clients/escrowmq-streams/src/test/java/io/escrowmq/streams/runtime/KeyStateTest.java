package io.escrowmq.streams.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class KeyStateTest {
  @Test
  void slotsEqualASortedMapWhileTheKeyGrowsAndShrinks() {
    Random random = new Random(1);
    KeyState state =
        new KeyState(
            StateStore.ofSlots("store", it -> StateStore.NEVER), new StateKey(new byte[0]));
    NavigableMap<StateSlot, byte[]> model = new TreeMap<>();
    for (int step = 0; step < 5_000; step++) {
      StateSlot slot = randomSlot(random);
      boolean deletes = random.nextInt(10) < (step / 250 % 2 == 0 ? 2 : 9);
      byte[] value = new byte[random.nextInt(random.nextInt(200) == 0 ? 70_000 : 30)];
      random.nextBytes(value);
      assertThat(state.set(slot, deletes ? null : value))
          .isEqualTo(deletes ? model.remove(slot) : model.put(slot, value));
      StateSlot probe = randomSlot(random);
      NavigableMap<StateSlot, byte[]> group =
          model.subMap(
              StateSlot.before(probe.group(), Long.MIN_VALUE),
              true,
              StateSlot.after(probe.group(), Long.MAX_VALUE),
              true);
      assertThat(state.get(probe)).isEqualTo(model.get(probe));
      assertThat(state.floor(probe)).isEqualTo(group.floorKey(probe));
      assertThat(state.ceiling(probe)).isEqualTo(group.ceilingKey(probe));
      assertThat(state.group(probe.group()).keySet()).isEqualTo(group.keySet());
    }
  }

  @Test
  void keysCompareLikeTheirBytes() {
    Random random = new Random(1);
    for (int i = 0; i < 5_000; i++) {
      byte[] one = new byte[random.nextInt(20)];
      byte[] other = new byte[1 + random.nextInt(20)];
      other[random.nextInt(other.length)] = (byte) random.nextInt(-1, 2);
      assertThat(Integer.signum(new StateKey(one).compareTo(new StateKey(other))))
          .isEqualTo(Integer.signum(Arrays.compareUnsigned(one, other)));
      assertThat(new StateKey(one).equals(new StateKey(other)))
          .isEqualTo(Arrays.equals(one, other));
    }
  }

  private static StateSlot randomSlot(Random random) {
    return new StateSlot(random.nextInt(3), random.nextInt(-3, 4), random.nextInt(-1, 2));
  }
}
