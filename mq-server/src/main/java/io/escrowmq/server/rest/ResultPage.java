package io.escrowmq.server.rest;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One page of a list.
 *
 * @param total the number of entries in the whole list that match the search
 * @param nextCursor the cursor of the next page; null on the last page
 */
public record ResultPage<T>(List<T> entries, int total, @Nullable String nextCursor) {

  private record Keyed<T>(String key, T entry) {}

  public static final int MAX_LIMIT = 500;

  /**
   * The parameters of a page.
   *
   * @param limit the maximum number of entries
   * @param after the key after which the page begins; empty for the first page
   * @param search a lowercase substring of the name; empty to match all
   */
  public record PageRequest(int limit, String after, String search) {

    /** Validates and parses the parameters of a request. */
    public static PageRequest of(int limit, @Nullable String cursor, @Nullable String search) {
      if (limit < 1 || limit > MAX_LIMIT) {
        throw invalid("'limit' must be from 1 to " + MAX_LIMIT + ", not " + limit);
      }
      return new PageRequest(limit, cursor == null ? "" : key(cursor), lower(search));
    }

    private static String key(String cursor) {
      try {
        return new String(Base64.getUrlDecoder().decode(cursor), StandardCharsets.UTF_8);
      } catch (IllegalArgumentException e) {
        throw invalid("'cursor' was not issued by this API");
      }
    }
  }

  /**
   * Returns the requested page of a list.
   *
   * @param name returns the text that the search matches
   * @param key returns a unique key, by which the list is sorted
   */
  public static <T> ResultPage<T> of(
      Collection<T> all, PageRequest request, Function<T, String> name, Function<T, String> key) {
    List<Keyed<T>> found =
        all.stream()
            .filter(it -> matches(name.apply(it), request.search()))
            .map(it -> new Keyed<>(key.apply(it), it))
            .toList();
    List<Keyed<T>> rest =
        found.stream()
            .filter(it -> it.key().compareTo(request.after()) > 0)
            .sorted(Comparator.comparing(Keyed::key))
            .toList();
    List<Keyed<T>> page = rest.subList(0, Math.min(request.limit(), rest.size()));
    return new ResultPage<>(
        page.stream().map(Keyed::entry).toList(),
        found.size(),
        page.size() == rest.size() ? null : cursor(page.getLast().key()));
  }

  /** Returns the cursor of the page that begins after the key. */
  public static String cursor(String key) {
    byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  /** Whether the name contains the search text, ignoring case. */
  public static boolean matches(String name, @Nullable String search) {
    return search == null
        || search.isEmpty()
        || name.toLowerCase(Locale.ROOT).contains(lower(search));
  }

  private static String lower(@Nullable String text) {
    return text == null ? "" : text.toLowerCase(Locale.ROOT);
  }

  private static ApiException invalid(String text) {
    return ApiException.invalid(
        text, "Start without 'cursor', and continue with the 'nextCursor' of each response.");
  }
}
