package io.escrowmq.json;

import java.io.Closeable;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A private copy of the application's mapper, which reports to the checks. Thread-safe. */
interface JsonLibrary {
  /**
   * How the mapper writes a class.
   *
   * @param standard false if a serializer other than that of beans or containers decides
   * @param typeId the member with the type id, empty if the id is no member, or null without an id
   * @param excluded the names of the fields, methods and members that are marked as not sent
   * @param included the only members that are sent, if the class lists them
   */
  record Description(
      boolean standard,
      @Nullable String typeId,
      List<Output> outputs,
      Set<String> excluded,
      @Nullable Set<String> included) {}

  /**
   * A member that the mapper writes.
   *
   * @param content the declared class of the value, or of the elements of a container
   * @param getter null if the value does not come from the object
   */
  record Output(
      String name,
      String javaName,
      Class<?> content,
      boolean omitsNull,
      boolean omitsZero,
      boolean unwrapped,
      @Nullable Getter getter) {}

  /** Returns the value of a member, or throws the exception of the application's getter. */
  interface Getter {
    @Nullable Object get(Object owner) throws Exception;
  }

  /** A member that the mapper reads. The first name is the regular one; the others are aliases. */
  record Input(
      List<String> names,
      Class<?> type,
      boolean inCreator,
      boolean anyCase,
      Function<Class<? extends Annotation>, @Nullable Annotation> annotations) {}

  /** Stands for an erased type argument. Its values are written like roots, with their type ids. */
  final class Erased {
    private Erased() {}
  }

  Description describe(Class<?> type) throws IOException;

  /** Returns the members that a class reads; null if other code than that for beans reads it. */
  @Nullable List<Input> inputs(Class<?> type) throws IOException;

  AnySetters anySetters();

  Type parameterize(Class<?> type, Class<?>... arguments);

  /**
   * Writes a value to an output stream or a writer.
   *
   * @param visitor receives each object and container before its content is written
   */
  void write(Object value, Type type, Closeable out, Consumer<Object> visitor) throws IOException;

  @Nullable Object read(byte[] json, Type type, @Nullable Class<?> view) throws IOException;

  /** Returns the exception that replaces one of writing or reading. */
  PayloadException explain(Exception failure);
}
