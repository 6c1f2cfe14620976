package io.escrowmq.protocol.remoting.wire;

import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a decoded header. A send request names its fields with the letters {@code a} to
 * {@code n}; these fields are kept in an array, so that a send needs no hash table. Unmodifiable
 * once the decoder has returned.
 */
final class HeaderFields extends AbstractMap<String, String> {
  private static final int EXPECTED_NAMED_FIELDS = 12;

  private static final List<String> LETTERS =
      List.of("a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l", "m", "n");

  private final @Nullable String[] byLetter = new String[LETTERS.size()];
  private @Nullable Map<String, String> byName;
  private int size;

  /** Sets a field. If a name is repeated, the last value wins. */
  void set(String name, String value) {
    if (letterIndex(name) >= 0) {
      setLetter(name.charAt(0), value);
      return;
    }
    if (byName == null) {
      byName = HashMap.newHashMap(EXPECTED_NAMED_FIELDS);
    }
    if (byName.put(name, value) == null) {
      size++;
    }
  }

  /** Returns whether the character is the name of a field that is kept in the array. */
  static boolean isLetter(int character) {
    return character >= 'a' && character <= 'n';
  }

  /** Like {@link #set}, for a name for which {@link #isLetter} holds. */
  void setLetter(int character, String value) {
    if (byLetter[character - 'a'] == null) {
      size++;
    }
    byLetter[character - 'a'] = value;
  }

  @Override
  public @Nullable String get(Object key) {
    int letter = key instanceof String name ? letterIndex(name) : -1;
    if (letter >= 0) {
      return byLetter[letter];
    }
    return byName == null ? null : byName.get(key);
  }

  @Override
  public boolean containsKey(Object key) {
    return get(key) != null;
  }

  @Override
  public int size() {
    return size;
  }

  @Override
  public Set<Entry<String, String>> entrySet() {
    return new AbstractSet<>() {
      @Override
      public Iterator<Entry<String, String>> iterator() {
        return entries().iterator();
      }

      @Override
      public int size() {
        return size;
      }
    };
  }

  private List<Entry<String, String>> entries() {
    List<Entry<String, String>> entries = new ArrayList<>(size);
    for (int letter = 0; letter < byLetter.length; letter++) {
      String value = byLetter[letter];
      if (value != null) {
        entries.add(Map.entry(LETTERS.get(letter), value));
      }
    }
    if (byName != null) {
      byName.forEach((name, value) -> entries.add(Map.entry(name, value)));
    }
    return Collections.unmodifiableList(entries);
  }

  /** Returns the index of a name in {@link #LETTERS}, or a negative number. */
  private int letterIndex(String name) {
    int letter = name.length() == 1 ? name.charAt(0) - 'a' : -1;
    return letter < byLetter.length ? letter : -1;
  }
}
