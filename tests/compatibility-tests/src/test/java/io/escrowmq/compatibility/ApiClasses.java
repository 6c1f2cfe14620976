package io.escrowmq.compatibility;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.classfile.AccessFlags;
import java.lang.classfile.AttributedElement;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassElement;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFile.ConstantPoolSharingOption;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.Interfaces;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Superclass;
import java.lang.classfile.attribute.InnerClassesAttribute;
import java.lang.classfile.attribute.RuntimeVisibleAnnotationsAttribute;
import java.lang.classfile.attribute.SignatureAttribute;
import java.lang.classfile.constantpool.Utf8Entry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Reduces the compiled classes of a module to their API: no code, and no type or member that is
 * outside the {@link ApiScope}. The result contains no internal names, so renaming an internal type
 * does not change it.
 */
final class ApiClasses {
  private static final ClassFile FORMAT = ClassFile.of(ConstantPoolSharingOption.NEW_POOL);

  private final ApiScope scope;

  private ApiClasses(ApiScope scope) {
    this.scope = scope;
  }

  /** Returns the API of the classes in a folder as the bytes of a jar. */
  static byte[] jar(Path folder) throws IOException {
    Map<String, ClassModel> classes = read(folder);
    ApiClasses api = new ApiClasses(new ApiScope(classes));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
      for (Map.Entry<String, ClassModel> type : classes.entrySet()) {
        if (api.scope.includes(type.getKey())) {
          ZipEntry entry = new ZipEntry(type.getKey() + ".class");
          entry.setTime(0);
          zip.putNextEntry(entry);
          zip.write(FORMAT.transformClass(type.getValue(), api::copy));
        }
      }
    }
    return bytes.toByteArray();
  }

  private static Map<String, ClassModel> read(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      throw new IOException(folder + " does not exist; compile its module first");
    }
    Map<String, ClassModel> classes = new TreeMap<>();
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(it -> it.toString().endsWith(".class")).toList()) {
        ClassModel model = FORMAT.parse(file);
        classes.put(model.thisClass().asInternalName(), model);
      }
    }
    return classes;
  }

  private void copy(ClassBuilder builder, ClassElement element) {
    switch (element) {
      case MethodModel method when isApi(method) ->
          builder.transformMethod(
              method,
              (body, part) -> {
                if (!(part instanceof CodeModel)) {
                  body.with(part);
                }
              });
      case FieldModel field when isApi(field) -> builder.with(field);
      case Interfaces all ->
          builder.withInterfaces(
              all.interfaces().stream().filter(it -> scope.includes(it.asInternalName())).toList());
      case InnerClassesAttribute all ->
          builder.with(
              InnerClassesAttribute.of(
                  all.classes().stream()
                      .filter(it -> scope.includes(it.innerClass().asInternalName()))
                      .toList()));
      default -> {
        if (isCopiedUnchanged(element)) {
          builder.with(element);
        }
      }
    }
  }

  private boolean isCopiedUnchanged(ClassElement element) {
    return switch (element) {
      case Superclass parent -> scope.includes(parent.superclassEntry().asInternalName());
      case SignatureAttribute generic -> scope.includesAllIn(generic.signature().stringValue());
      case AccessFlags _, ClassFileVersion _, RuntimeVisibleAnnotationsAttribute _ -> true;
      default -> false;
    };
  }

  private boolean isApi(MethodModel method) {
    return ApiScope.isVisible(method.flags().flags()) && hasApiTypes(method, method.methodType());
  }

  private boolean isApi(FieldModel field) {
    return ApiScope.isVisible(field.flags().flags()) && hasApiTypes(field, field.fieldType());
  }

  private boolean hasApiTypes(AttributedElement member, Utf8Entry descriptor) {
    Utf8Entry signature =
        member
            .findAttribute(Attributes.signature())
            .map(SignatureAttribute::signature)
            .orElse(descriptor);
    return scope.includesAllIn(signature.stringValue());
  }
}
