package io.escrowmq.compatibility;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFile.ConstantPoolSharingOption;
import java.lang.classfile.ClassFile.DebugElementsOption;
import java.lang.classfile.CodeModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.reflect.AccessFlag;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/** The compiled classes of a module as a jar in memory. */
final class ApiClasses {
  /** Public only for the project's own libraries. */
  private static final Pattern INTERNAL = Pattern.compile("io.escrowmq.light.(internal|Wire).*");

  private ApiClasses() {}

  static byte[] jar(Path module) throws IOException {
    return jar(module, bytes -> bytes);
  }

  /** Only what a program sees of them: no code and nothing private. */
  static byte[] jarWithoutCode(Path module) throws IOException {
    ClassFile format =
        ClassFile.of(ConstantPoolSharingOption.NEW_POOL, DebugElementsOption.DROP_DEBUG);
    return jar(
        module, bytes -> format.transformClass(format.parse(bytes), ApiClasses::keepVisible));
  }

  private static void keepVisible(ClassBuilder builder, ClassElement element) {
    switch (element) {
      case MethodModel method when method.flags().has(AccessFlag.PRIVATE) -> {}
      case FieldModel field when field.flags().has(AccessFlag.PRIVATE) -> {}
      case MethodModel method ->
          builder.transformMethod(
              method,
              (body, part) -> {
                if (!(part instanceof CodeModel)) {
                  body.with(part);
                }
              });
      default -> builder.with(element);
    }
  }

  private static byte[] jar(Path module, UnaryOperator<byte[]> change) throws IOException {
    Path classes = module.resolve(Path.of("target", "classes"));
    List<Path> files;
    try (Stream<Path> all = Files.walk(classes)) {
      files =
          all.filter(file ->
                  file.toString().endsWith(".class")
                      && !INTERNAL.matcher(classes.relativize(file).toString()).matches())
              .sorted()
              .toList();
    } catch (IOException e) {
      throw new UncheckedIOException("build " + module + " first", e);
    }
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      for (Path file : files) {
        ZipEntry entry = new ZipEntry(classes.relativize(file).toString());
        entry.setTime(0);
        zip.putNextEntry(entry);
        zip.write(change.apply(Files.readAllBytes(file)));
      }
    }
    return bytes.toByteArray();
  }
}
