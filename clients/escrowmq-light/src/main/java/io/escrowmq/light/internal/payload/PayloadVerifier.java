package io.escrowmq.light.internal.payload;

import static io.escrowmq.light.internal.payload.JsonValues.number;

import io.escrowmq.light.internal.JsonElement;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Detects data that a lenient JSON library has lost while reading. The received text is compared
 * with the Java value and with the text that the library writes for that value, so the result
 * depends neither on the library nor on its settings. Stateless.
 *
 * <p>Unknown and absent members are no loss: a reader may need only part of a payload, and declares
 * the members that it requires. See {@link RequiredPrimitives}.
 */
public final class PayloadVerifier {

  /** How closely the Java type must correspond to the JSON. */
  public enum Strictness {
    /** For the commands and answers of a saga, whose type both sides have agreed on. */
    SHARED_TYPE,
    /**
     * For messages, which each listener reads with a type of its own. The application's code may
     * convert or ignore a member.
     */
    OWN_TYPE
  }

  private static final String NULL = "null";

  private static final Pattern DATE_WITH_TIME = Pattern.compile("\"[0-9-]+T[0:.]*[1-9].*");

  private static final int MAX_DEPTH = 64;

  /** The path of an item in an unordered collection, which may be compared with another item. */
  private static final String ANY_ITEM = "[*]";

  /**
   * The maximum number of items that are verified in an unordered collection. Matching the received
   * items with the deserialized items takes quadratic time.
   */
  private static final int MAX_UNORDERED_ITEMS = 100;

  /**
   * The tolerated rounding error of a {@code float} or {@code double}. These types are approximate,
   * but an amount of money must not change by a cent.
   */
  private static final BigDecimal MAX_FLOATING_POINT_ERROR = new BigDecimal("0.000001");

  private static final Pattern BLANK =
      Pattern.compile("null|false|-?0(\\.0+)?|\"\"|\\[\\s*]|\\{\\s*}");

  /** The placeholder for the Java value of a JSON member whose name matches no field. */
  private static final Object UNKNOWN = new Object();

  /**
   * A whole payload.
   *
   * @param received the JSON that was read
   * @param roundTrip reads and writes JSON as the payload's type
   */
  private record Payload(Strictness strictness, String received, UnaryOperator<String> roundTrip) {

    /** Whether replacing a part of the JSON changes the result of reading. */
    boolean dependsOn(String part, String replacement) {
      try {
        String original = roundTrip.apply(received);
        String changed = roundTrip.apply(received.replace(part, replacement));
        // A default such as the current time differs at each reading.
        return !original.equals(changed) && original.equals(roundTrip.apply(received));
      } catch (RuntimeException e) { // the library or the application needs the part
        return true;
      }
    }
  }

  private final Payload payload;
  private final String path;
  private final int depth;
  private final String received;
  private final @Nullable Object value;
  private final @Nullable String rewritten;

  private PayloadVerifier(
      Payload payload,
      String path,
      int depth,
      String received,
      @Nullable Object value,
      @Nullable String rewritten) {
    this.payload = payload;
    this.path = path;
    this.depth = depth;
    this.received = received;
    this.value = value instanceof Optional<?> optional ? optional.orElse(null) : value;
    this.rewritten = rewritten;
  }

  /**
   * Returns a description of the first loss and its remedy.
   *
   * @param received the JSON that was read
   * @param value the result of reading
   * @param rewritten the JSON that the library writes for the value; null if it cannot
   * @param roundTrip reads other JSON as the same type, and writes the result
   * @throws IllegalArgumentException if a text is not standard JSON
   */
  public static Optional<String> firstLoss(
      Strictness strictness,
      String received,
      @Nullable Object value,
      @Nullable String rewritten,
      UnaryOperator<String> roundTrip) {
    Payload payload = new Payload(strictness, received, roundTrip);
    return new PayloadVerifier(payload, "", 0, received.strip(), value, rewritten).verify();
  }

  private Optional<String> verify() {
    if (received.equals(rewritten) || received.equals(NULL) || depth > MAX_DEPTH) {
      return Optional.empty();
    }
    if (isNull()) {
      return isBlank(received)
          ? Optional.empty()
          : Optional.of(subject() + " has a value, but would be read as null. Correct its type");
    }
    if (received.startsWith("{")) {
      return verifyObject();
    }
    return received.startsWith("[") ? verifyArray() : verifyScalar();
  }

  private Optional<String> verifyScalar() {
    return isCoerced()
        ? Optional.of(
            "%s is %s, but would be read as %s. Correct its type"
                .formatted(subject(), received, value))
        : verifyNumber();
  }

  /** Whether the library has forced the value into a type that has no equivalent for it. */
  private boolean isCoerced() {
    if (value instanceof Boolean) {
      return number(received)
          .filter(it -> it.signum() != 0 && it.compareTo(BigDecimal.ONE) != 0)
          .isPresent();
    }
    if (value instanceof Number read) {
      return received.equals("\"\"")
          || (isApproximate()
              && Double.isInfinite(read.doubleValue())
              && number(received).isPresent());
    }
    return value instanceof LocalDate && DATE_WITH_TIME.matcher(received).matches();
  }

  private boolean isApproximate() {
    return value instanceof Double || value instanceof Float;
  }

  @SuppressWarnings("ReferenceEquality") // UNKNOWN is a sentinel
  private boolean isUnknown() {
    return value == UNKNOWN;
  }

  private boolean isNull() {
    return value == null || (isUnknown() && NULL.equals(rewritten));
  }

  private Optional<String> verifyNumber() {
    Optional<BigDecimal> sent = number(received);
    Optional<BigDecimal> read =
        number(value instanceof Number ? value.toString() : isUnknown() ? rewritten : null);
    if (sent.isEmpty() || read.isEmpty() || sent.get().compareTo(read.get()) == 0) {
      return Optional.empty();
    }
    BigDecimal error = sent.get().subtract(read.get(), MathContext.DECIMAL64).abs();
    return isNoLoss(error, sent.get(), read.get())
            || (payload.strictness() == Strictness.OWN_TYPE && isConverted(sent.get(), read.get()))
        ? Optional.empty()
        : Optional.of(
            "%s is %s, but would be read as %s. Use a type that holds the number, such as BigDecimal"
                .formatted(subject(), sent.get(), read.get()));
  }

  /** Whether the application's code has changed the number. */
  private boolean isConverted(BigDecimal sent, BigDecimal read) {
    return JsonValues.holds(value, sent, received)
        || (!path.contains(ANY_ITEM) && JsonValues.haveEqualDigits(sent, read));
  }

  private boolean isNoLoss(BigDecimal error, BigDecimal sent, BigDecimal read) {
    if (isUnknown()) {
      // No Java field matches this member, so only the JSON that the library wrote can be compared.
      // A small difference shows rounding, which is a loss. A larger difference is assumed to come
      // from a getter that computes its value, which is no loss.
      return error.compareTo(read.ulp().min(BigDecimal.ONE)) >= 0
          || (sent.doubleValue() == read.doubleValue()
              && error.compareTo(MAX_FLOATING_POINT_ERROR) < 0);
    }
    return isApproximate() && error.compareTo(MAX_FLOATING_POINT_ERROR) < 0;
  }

  private Optional<String> verifyArray() {
    List<String> sent = JsonElement.rawItems(received);
    List<String> written =
        rewritten != null && rewritten.startsWith("[")
            ? JsonElement.rawItems(rewritten)
            : List.of();
    List<?> items = items(written.size());
    if (items.isEmpty()) {
      return Optional.empty();
    }
    List<String> aligned = written.size() == items.size() ? written : List.of();
    if (isOrdered()) {
      return IntStream.range(0, items.size() == sent.size() ? sent.size() : 0)
          .mapToObj(i -> item(sent.get(i), items, aligned, i))
          .flatMap(Optional::stream)
          .findFirst();
    }
    Set<String> unchanged = new HashSet<>(written);
    return sent.stream()
        .filter(item -> !unchanged.contains(item))
        .limit(MAX_UNORDERED_ITEMS)
        .flatMap(item -> lossInEveryItem(item, items, aligned).stream())
        .findFirst();
  }

  private boolean isOrdered() {
    return value instanceof List || (value != null && value.getClass().isArray());
  }

  private Optional<String> lossInEveryItem(String sent, List<?> items, List<String> written) {
    return IntStream.range(0, items.size()).anyMatch(i -> item(sent, items, written, i).isEmpty())
        ? Optional.empty()
        : item(sent, items, written, 0);
  }

  private Optional<String> item(String sent, List<?> items, List<String> written, int index) {
    String itemText = written.isEmpty() ? null : written.get(index);
    return new PayloadVerifier(
            payload,
            path + (isOrdered() ? "[]" : ANY_ITEM),
            depth + 1,
            sent,
            items.get(index),
            itemText)
        .verify();
  }

  /** Returns the Java values of an array's items; empty if the value is no collection. */
  private List<?> items(int writtenCount) {
    Object whole = value;
    if (whole instanceof Collection<?> collection) {
      return new ArrayList<>(collection);
    }
    if (whole != null && whole.getClass().isArray()) {
      return IntStream.range(0, Array.getLength(whole)).mapToObj(i -> Array.get(whole, i)).toList();
    }
    return IntStream.range(0, isUnknown() ? writtenCount : 0).mapToObj(i -> UNKNOWN).toList();
  }

  private Optional<String> verifyObject() {
    Set<String> conflicts = new HashSet<>();
    Map<String, String> sent = JsonElement.rawMembers(received, conflicts::add);
    // The library itself repeats a name if a type id and a field share that name.
    Map<String, String> added =
        rewritten != null && rewritten.startsWith("{")
            ? JsonElement.rawMembers(rewritten, conflicts::remove)
            : new LinkedHashMap<>();
    conflicts.retainAll(added.keySet());
    return conflicts.isEmpty()
        ? verifyMembers(sent, added)
        : Optional.of(
            subject() + " has several values for " + conflicts + ". Send each member once");
  }

  private Optional<String> verifyMembers(Map<String, String> sent, Map<String, String> written) {
    Map<String, Field> unmatched = new LinkedHashMap<>(fields());
    List<String> unknown = new ArrayList<>();
    List<String> names = new ArrayList<>(sent.keySet());
    // Of "id" and "_id", the member that the library writes belongs to the field.
    names.sort(Comparator.comparing(name -> !written.containsKey(name)));
    for (String name : names) {
      String json = sent.getOrDefault(name, NULL);
      boolean bound = isBound(name, written.get(name));
      Field field = takeField(name, bound, unmatched);
      if (field == null && !written.containsKey(name)) {
        unknown.add(name);
      } else if (!isLeftToApplication(field, json, bound)) {
        Optional<String> loss = verifyMember(name, json, field, written.get(name));
        if (loss.isPresent()) {
          return loss;
        }
      }
    }
    return unknown.stream()
        .filter(name -> isTruncated(name, sent, unmatched.values()))
        .findFirst()
        .map(name ->
            "the field %s is %s, but would lose its fraction. Use a type that holds the number, such as BigDecimal"
                .formatted(pathOf(name), sent.get(name)));
  }

  /**
   * Removes and returns the field of a member. A name in another spelling does not belong to a
   * field that has stayed null, unless the library knows that name.
   */
  private @Nullable Field takeField(String name, boolean bound, Map<String, Field> unmatched) {
    String key = declaredMembers().fieldOf(name);
    Field field = unmatched.get(key);
    if (field == null || value == null) {
      return null;
    }
    Object read = PayloadFields.read(field, value);
    boolean hasValue = read != null && !read.equals(Optional.empty());
    return bound || hasValue || name.equals(field.getName()) ? unmatched.remove(key) : null;
  }

  /**
   * Whether the library has read a fraction into a whole number of another name, for example
   * through a setter or the alias of a mix-in.
   */
  private boolean isTruncated(String name, Map<String, String> sent, Collection<Field> unmatched) {
    Object owner = value;
    BigDecimal number = number(sent.get(name)).orElse(BigDecimal.ZERO);
    if (owner == null || number.stripTrailingZeros().scale() <= 0) {
      return false;
    }
    String whole = Long.toString(number.longValue());
    if (unmatched.stream()
        .filter(field -> !FieldDeclaration.of(field, owner).converted())
        .map(field -> PayloadFields.read(field, owner))
        .noneMatch(read -> read instanceof Number && read.toString().equals(whole))) {
      return false;
    }
    // The field may only have a default that equals the whole part of an unknown member.
    Map<String, String> changed = new LinkedHashMap<>(sent);
    changed.put(name, whole.equals("1") ? "2" : "1");
    return DeclaredMembers.of(owner).accepts(name)
        || payload.dependsOn(received, JsonValues.objectOf(changed));
  }

  private String pathOf(String member) {
    return path.isEmpty() ? member : path + "." + member;
  }

  private Map<String, Field> fields() {
    return value == null || value instanceof Map ? Map.of() : PayloadFields.of(value);
  }

  private Optional<String> verifyMember(
      String name, String sent, @Nullable Field field, @Nullable String written) {
    String memberPath = pathOf(name);
    Object member = UNKNOWN;
    if (field != null && value != null) {
      if (isNullForPrimitive(sent, field)) {
        return Optional.of(
            "the field %s is null, which a %s cannot hold. Use a type that can be null"
                .formatted(memberPath, field.getType()));
      }
      member = PayloadFields.read(field, value);
    } else if (value instanceof Map<?, ?> map && hasTextKeys(map) && map.containsKey(name)) {
      member = map.get(name);
    }
    return new PayloadVerifier(payload, memberPath, depth + 1, sent, member, written).verify();
  }

  private DeclaredMembers declaredMembers() {
    return payload.strictness() == Strictness.SHARED_TYPE || value == null
        ? DeclaredMembers.NONE
        : DeclaredMembers.of(value);
  }

  /**
   * Whether the application's code or settings, and not the library, have chosen a field's value.
   *
   * @param bound whether the library knows the member's name
   */
  private boolean isLeftToApplication(@Nullable Field field, String sent, boolean bound) {
    if (payload.strictness() == Strictness.SHARED_TYPE || field == null || value == null) {
      return false;
    }
    FieldDeclaration declared = FieldDeclaration.of(field, value);
    Object read = PayloadFields.read(field, value);
    return declared.converted()
        || (declared.ignored() && isUnset(read))
        || (bound && isChosenNull(field, declared, sent, read));
  }

  /**
   * Whether the application has replaced a null, or has turned a value into null. A library fails
   * on a value that it cannot read, but may skip a final field.
   */
  private static boolean isChosenNull(
      Field field, FieldDeclaration declared, String sent, @Nullable Object read) {
    if (sent.equals(NULL)) {
      return declared.acceptsNull() || !isUnset(read);
    }
    return read == null
        && (field.getDeclaringClass().isRecord() || !Modifier.isFinal(field.getModifiers()));
  }

  private static boolean isNullForPrimitive(String sent, Field field) {
    return field.getType().isPrimitive() && sent.equals(NULL);
  }

  /**
   * Whether the library knows a member's name: it writes the name, or an annotation declares it.
   */
  private boolean isBound(String name, @Nullable String written) {
    return written != null || declaredMembers().fields().containsKey(name);
  }

  private static boolean hasTextKeys(Map<?, ?> map) {
    return !map.isEmpty() && map.keySet().iterator().next() instanceof String;
  }

  private static boolean isBlank(@Nullable String json) {
    return json == null || BLANK.matcher(json).matches();
  }

  private static boolean isUnset(@Nullable Object value) {
    if (value instanceof Number number) {
      return number.doubleValue() == 0;
    }
    return value == null
        || value.equals(false)
        || value.equals("")
        || value.equals(Optional.empty())
        || (value instanceof Collection<?> items && items.isEmpty());
  }

  private String subject() {
    return path.isEmpty() ? "the value" : "the field " + path;
  }
}
