package io.escrowmq.light.internal.payload;

import static io.escrowmq.light.internal.payload.FieldDeclaration.named;

import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * The annotations that affect how a field is written, recognized as in {@link FieldDeclaration}.
 *
 * @param excluded whether the class omits the field on purpose, or has its own serializer
 * @param customized whether the field's value may be written otherwise than on its own
 * @param typed whether an annotation of the field determines the class that is read
 */
record WriteDeclaration(boolean excluded, boolean customized, boolean typed) {

  private static final String EXCLUDING =
      "JsonIgnore|JsonBackReference|JacksonInject|Version|(Jsonb|Xml)?Transient";

  static WriteDeclaration of(Field field, Class<?> owner) {
    List<Annotation> ofClass = FieldDeclaration.annotations(owner);
    List<Annotation> own = new ArrayList<>(FieldDeclaration.annotations(field, owner));
    ofClass.forEach(own::remove);
    boolean excluded =
        has(own, EXCLUDING)
            || FieldDeclaration.values(own, "JsonProperty", "access").anyMatch("WRITE_ONLY"::equals)
            || has(FieldDeclaration.annotations(field.getType()), "JsonIgnoreType")
            || isExcludedByClass(field, ofClass)
            || hasJsonValue(owner);
    boolean customized =
        hasSerializer(own)
            || has(own, "Json(IgnoreProperties|IncludeProperties|IdentityReference|Filter)");
    return new WriteDeclaration(excluded, customized, has(own, "JsonTypeInfo|JsonDeserialize"));
  }

  private static boolean isExcludedByClass(Field field, List<Annotation> ofClass) {
    String name = PayloadFields.normalized(field.getName());
    return hasSerializer(ofClass)
        || lists(ofClass, "JsonIgnoreProperties", name)
        || (has(ofClass, "JsonIncludeProperties")
            && !lists(ofClass, "JsonIncludeProperties", name));
  }

  private static boolean lists(List<Annotation> all, String annotation, String name) {
    return FieldDeclaration.values(all, annotation, "value")
        .map(PayloadFields::normalized)
        .anyMatch(name::equals);
  }

  private static boolean hasSerializer(List<Annotation> all) {
    return Stream.of("using", "converter", "as", "contentUsing", "contentConverter", "contentAs")
        .flatMap(attribute -> FieldDeclaration.values(all, "JsonSerialize", attribute))
        .anyMatch(type -> !type.endsWith("$None") && !type.endsWith("java.lang.Void"));
  }

  private static boolean hasJsonValue(Class<?> owner) {
    return Stream.of(owner.getMethods(), owner.getDeclaredMethods())
        .flatMap(Arrays::stream)
        .anyMatch(method -> has(List.of(method.getAnnotations()), "JsonValue"));
  }

  private static boolean has(List<Annotation> all, String namePattern) {
    return named(all, namePattern).findAny().isPresent();
  }
}
