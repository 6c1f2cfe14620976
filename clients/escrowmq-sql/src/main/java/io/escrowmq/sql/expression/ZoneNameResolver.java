package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.TimeZones;
import java.text.ParsePosition;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.zone.ZoneOffsetTransition;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the meaning of a zone's name, such as BST or Pacific Time, at one place in a time pattern.
 * Java's parser picks any one of the zones that share a name, and ignores whether the name is that
 * of summer or winter time. Thread-safe.
 */
final class ZoneNameResolver {
  private static final Pattern OFFSET = Pattern.compile("(?i)Z|UTC?|GMT0?|(UTC?|GMT)?[+-].*");
  private static final List<Instant> SEASONS =
      List.of(Instant.parse("2025-01-15T00:00:00Z"), Instant.parse("2025-07-15T00:00:00Z"));
  private static final Set<String> IDS = Set.copyOf(ZoneId.getAvailableZoneIds());

  /** Java knows one meaning of these names, but Arabia, Bangladesh and Singapore use them too. */
  private static final Set<String> ALSO_SHARED = Set.of("AST", "BST", "SST");

  private final DateTimeFormatter beforeName;
  private final DateTimeFormatter throughName;
  private final DateTimeFormatter nameFormat;

  /** Whether the names apply to the whole year, like Pacific Time. */
  private final boolean isGeneric;

  /** Filled on demand. The number of keys is bounded by the names that Java's parser accepts. */
  private final Map<String, List<ZoneId>> zonesByName = new ConcurrentHashMap<>();

  /**
   * Creates a resolver for the pattern letters z or v.
   *
   * @param beforeName the part of the pattern that precedes the letters
   * @param throughName the same part, followed by the letters
   */
  ZoneNameResolver(DateTimeFormatter beforeName, DateTimeFormatter throughName, String letters) {
    this.beforeName = beforeName;
    this.throughName = throughName;
    this.nameFormat = DateTimeFormatter.ofPattern(letters, Locale.US);
    this.isGeneric = letters.startsWith("v");
  }

  /**
   * Returns the zone or offset that the name means, or empty if the text has no name here, but an
   * ID, an offset or nothing. Throws {@link IllegalArgumentException} if the name has no single
   * meaning.
   *
   * @param offset an offset elsewhere in the text
   * @param preferred the zone that decides the meaning of its own names
   */
  Optional<ZoneId> resolve(
      String text, LocalDateTime local, @Nullable ZoneOffset offset, ZoneId preferred) {
    int end = parsedLength(throughName, text);
    String written = text.substring(Math.min(parsedLength(beforeName, text), end), end).strip();
    String name = written.toUpperCase(Locale.ROOT);
    // As a generic name, GMT can stand for a zone that has summer time.
    if (!isGeneric && isIdOrOffset(written)) {
      return Optional.empty();
    }
    return offsets(preferred, name, local)
        .filter(it -> offset == null || it.equals(offset))
        .findFirst()
        .or(() ->
            isIdOrOffset(written)
                ? Optional.empty()
                : Optional.of(worldwideMeaning(name, local, offset, preferred)))
        .map(ZoneId.class::cast);
  }

  private static boolean isIdOrOffset(String text) {
    return text.isEmpty()
        || OFFSET.matcher(text).matches()
        || (IDS.contains(text) && !TimeZones.isAbbreviation(text));
  }

  private ZoneOffset worldwideMeaning(
      String name, LocalDateTime local, @Nullable ZoneOffset offset, ZoneId preferred) {
    List<ZoneId> zones = zonesByName.computeIfAbsent(name, this::zonesNamed);
    List<ZoneOffset> meanings = meanings(zones, name, local);
    if (offset == null) {
      requireInSeason(name, local, zones.contains(preferred) ? preferred.getId() : name);
      return single(meanings, name);
    } else if (!meanings.contains(offset) && !ALSO_SHARED.contains(name)) {
      throw TimeZones.contradiction(local, offset, name);
    }
    return offset;
  }

  private static int parsedLength(DateTimeFormatter format, String text) {
    ParsePosition position = new ParsePosition(0);
    return format.parseUnresolved(text, position) == null ? 0 : position.getIndex();
  }

  private List<ZoneId> zonesNamed(String name) {
    return IDS.stream()
        .map(ZoneId::of)
        .filter(zone -> SEASONS.stream().anyMatch(it -> hasName(it.atZone(zone), name)))
        .toList();
  }

  private boolean hasName(ZonedDateTime time, String name) {
    return nameFormat.format(time).equalsIgnoreCase(name);
  }

  /**
   * Returns the offsets with which a zone has the name at a local time. At a clock change, the
   * earlier offset is first.
   */
  private Stream<ZoneOffset> offsets(ZoneId zone, String name, LocalDateTime local) {
    ZoneOffsetTransition change = zone.getRules().getTransition(local);
    Stream<ZonedDateTime> times =
        change == null
            ? Stream.of(local.atZone(zone))
            : Stream.of(
                change.getInstant().minusSeconds(1).atZone(zone), change.getInstant().atZone(zone));
    return times.filter(it -> hasName(it, name)).map(ZonedDateTime::getOffset);
  }

  /** Includes the other seasons, so that a name is equally ambiguous throughout the year. */
  private List<ZoneOffset> meanings(List<ZoneId> zones, String name, LocalDateTime local) {
    return (isGeneric ? Stream.of(local) : Stream.of(local, local.withMonth(1), local.withMonth(7)))
        .flatMap(time -> zones.stream().flatMap(zone -> offsets(zone, name, time)))
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Rejects a name such as CET in July, which may mean either its own offset or the zone's summer
   * time.
   */
  private void requireInSeason(String name, LocalDateTime local, String zoneId) {
    if (IDS.contains(zoneId) && offsets(ZoneId.of(zoneId), name, local).findAny().isEmpty()) {
      throw ambiguous(
          name, "is not in use in the zone " + zoneId + " at " + SqlValues.quote(local));
    }
  }

  private static ZoneOffset single(List<ZoneOffset> meanings, String name) {
    if (meanings.size() != 1 || ALSO_SHARED.contains(name)) {
      throw ambiguous(
          name,
          "is not a name of the script's zone, and "
              + (meanings.size() < 2 ? "has no single meaning" : "can mean any of " + meanings));
    }
    return meanings.get(0);
  }

  private static IllegalArgumentException ambiguous(String name, String cause) {
    return new IllegalArgumentException(
        "the zone name "
            + SqlValues.quote(name)
            + " "
            + cause
            + "; use REPLACE to put an offset such as +01:00, or a region such as Europe/Berlin, in its place");
  }
}
