package io.escrowmq.spring;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.function.Function;

/** Writes the source of payload classes in the styles that applications use. */
final class PayloadClassGenerator {

  /**
   * A type and one of its values, in Java.
   *
   * @param lossy whether Jackson omits a field or a subtype of the value
   */
  record Sample(String type, String value, boolean lossy) {}

  private enum Style {
    RECORD,
    BEAN,
    PUBLIC_FIELDS,
    CREATOR,
    BUILDER,
    ANNOTATED_FLUENT,
    FLUENT,
    FLUENT_BUILDER,
    FORGOTTEN_GETTER
  }

  private record Member(String name, Sample sample) {
    String declaration() {
      return sample.type() + " " + name;
    }

    String capitalized() {
      return Character.toUpperCase(name.charAt(0)) + name.substring(1);
    }
  }

  private static final List<Style> COMPLETE_STYLES =
      List.copyOf(EnumSet.range(Style.RECORD, Style.ANNOTATED_FLUENT));
  private static final List<String> NAMES = List.of("cents", "owner", "details");
  private static final List<String> TYPE_IDS =
      List.of("PROPERTY", "WRAPPER_OBJECT", "WRAPPER_ARRAY");
  private static final List<String> HELPERS =
      List.of(
          "",
          "",
          "private transient String session = \"s\";",
          "@JsonIgnore private String audit = \"a\";",
          "private int hash; public int hashCode() { return hash = 17; }");

  private final Random random;
  private final StringBuilder declarations = new StringBuilder();
  private int classes;

  PayloadClassGenerator(Random random) {
    this.random = random;
  }

  /** Returns the classes of all samples, as members of a class. */
  String declarations() {
    return declarations.toString();
  }

  /** Returns a class, a generic class, a sealed type or a container of these. */
  Sample composite(int depth) {
    return switch (random.nextInt(9)) {
      case 0 -> wrap("List<%s>", "List.of(%s)", composite(depth));
      case 1 -> wrap("Map<String, %s>", "Map.of(\"key\", %s)", composite(depth));
      case 2, 3 -> generic(depth);
      case 4, 5 -> sealed(depth, true);
      default -> plain(depth, "");
    };
  }

  private static Sample wrap(String type, String value, Sample element) {
    return new Sample(
        type.formatted(element.type()), value.formatted(element.value()), element.lossy());
  }

  private Sample field(int depth) {
    int number = 1 + random.nextInt(1_000);
    return switch (random.nextInt(depth > 0 ? 10 : 6)) {
      case 0, 1 -> new Sample("long", number + "L", false);
      case 2 -> new Sample("String", "\"text " + number + "\"", false);
      case 3 -> new Sample("boolean", "true", false);
      case 4 -> new Sample("BigDecimal", "new BigDecimal(\"" + number + ".25\")", false);
      case 5 -> new Sample("List<UUID>", "List.of(new UUID(1, " + number + "))", false);
      case 6 -> sealed(0, random.nextInt(3) > 0);
      default -> composite(depth - 1);
    };
  }

  private Sample plain(int depth, String supertype) {
    List<Member> members = new ArrayList<>();
    NAMES
        .subList(0, 1 + random.nextInt(3))
        .forEach(it -> members.add(new Member(it, field(depth))));
    return declare(members, "", supertype);
  }

  private Sample generic(int depth) {
    Sample data = composite(Math.max(0, depth - 1));
    Sample content = new Sample("T", data.value(), data.lossy());
    Sample holder = random.nextBoolean() ? content : wrap("List<%s>", "List.of(%s)", content);
    List<Member> members = List.of(new Member("id", field(0)), new Member("data", holder));
    return declare(members, "<" + data.type() + ">", "");
  }

  private Sample sealed(int depth, boolean annotated) {
    String name = "Choice" + ++classes;
    List<Sample> subtypes = List.of(plain(depth, name), plain(0, name));
    if (annotated) {
      declarations.append(
          "@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.%s) @JsonSubTypes({%s})%n"
              .formatted(
                  pick(TYPE_IDS),
                  join(
                      subtypes,
                      ", ",
                      it ->
                          "@JsonSubTypes.Type(value = %1$s.class, name = \"%1$s\")"
                              .formatted(it.type()))));
    }
    declarations.append("public sealed interface %s {}%n".formatted(name));
    Sample chosen = pick(subtypes);
    return new Sample(name, "(" + name + ") " + chosen.value(), chosen.lossy() || !annotated);
  }

  private Sample declare(List<Member> members, String arguments, String supertype) {
    // Two of three draws avoid the lossy styles, so that nested payloads are often complete.
    Style style = pick(random.nextInt(3) > 0 ? COMPLETE_STYLES : List.of(Style.values()));
    String name = "Payload" + ++classes;
    String parameters = arguments.isEmpty() ? "" : "<T>";
    String implemented = supertype.isEmpty() ? "" : " implements " + supertype;
    if (style == Style.RECORD) {
      declarations.append(
          "public record %s%s(%s)%s {}%n"
              .formatted(name, parameters, join(members, ", ", Member::declaration), implemented));
    } else {
      declarations.append(
          "%s public static final class %s%s%s { %s %s %s }%n"
              .formatted(
                  style == Style.BUILDER
                      ? "@JsonDeserialize(builder = " + name + ".Builder.class)"
                      : "",
                  name,
                  parameters,
                  implemented,
                  join(members, " ", it -> member(style, it, it.equals(members.get(0)))),
                  construction(style, name, parameters, members),
                  pick(HELPERS)));
    }
    return new Sample(
        name + arguments,
        "new %s%s(%s)".formatted(name, arguments, join(members, ", ", it -> it.sample().value())),
        !COMPLETE_STYLES.contains(style) || members.stream().anyMatch(it -> it.sample().lossy()));
  }

  private static String member(Style style, Member member, boolean first) {
    String getter = " public %1$s get%3$s() { return %2$s; }";
    String setter = " public void set%3$s(%1$s value) { %2$s = value; }";
    String fluent = " public %1$s %2$s() { return %2$s; }";
    String template =
        switch (style) {
          case RECORD -> throw new IllegalArgumentException("a record declares no members");
          case BEAN -> "private %1$s %2$s;" + getter + setter;
          case PUBLIC_FIELDS -> "public %1$s %2$s;";
          case CREATOR, BUILDER -> "private final %1$s %2$s;" + getter;
          case ANNOTATED_FLUENT -> "@JsonProperty private %1$s %2$s;" + fluent;
          case FLUENT -> "private %1$s %2$s;" + fluent + setter;
          case FLUENT_BUILDER -> "private final %1$s %2$s;" + fluent;
          case FORGOTTEN_GETTER -> "private %1$s %2$s;" + (first ? "" : getter) + setter;
        };
    return template.formatted(member.sample().type(), member.name(), member.capitalized());
  }

  private static String construction(
      Style style, String name, String parameters, List<Member> members) {
    String annotation = style == Style.CREATOR ? "@JsonProperty(\"%s\") " : "";
    String constructor =
        "%s(%s) { %s }"
            .formatted(
                name,
                join(members, ", ", it -> annotation.formatted(it.name()) + it.declaration()),
                join(members, " ", it -> "this.%1$s = %1$s;".formatted(it.name())));
    return switch (style) {
      case CREATOR -> "@JsonCreator(mode = JsonCreator.Mode.PROPERTIES) " + constructor;
      case BUILDER, FLUENT_BUILDER -> constructor + builder(name, parameters, members);
      case RECORD, BEAN, PUBLIC_FIELDS, ANNOTATED_FLUENT, FLUENT, FORGOTTEN_GETTER ->
          constructor + " public " + name + "() {}";
    };
  }

  private static String builder(String name, String parameters, List<Member> members) {
    return " public static final class Builder%2$s { %3$s public %1$s%2$s build() { return new %1$s%2$s(%4$s); } }"
        .formatted(
            name,
            parameters,
            join(
                members,
                " ",
                it ->
                    "private %1$s; public Builder%2$s with%3$s(%1$s) { this.%4$s = %4$s; return this; }"
                        .formatted(it.declaration(), parameters, it.capitalized(), it.name())),
            join(members, ", ", Member::name));
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static <T> String join(List<T> all, String separator, Function<T, String> text) {
    return all.stream().map(text).collect(joining(separator));
  }
}
