package io.escrowmq.node.plugin;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;

/**
 * Verifies that the jars of a plug-in are intact, and that this server has every type, method and
 * field of the SPIs that the jars refer to. The JVM links lazily, so it would report either problem
 * only when the code runs, possibly during a commit. Not thread-safe.
 */
final class PluginVerifier {

  private static final int MAX_CLASS_BYTES = 64 * 1024 * 1024;

  private final PluginClassLoader loader;
  private final Map<String, Optional<ClassOutline>> outlines = new HashMap<>();

  /** The direct supertypes of a class, and the name and descriptor of each declared member. */
  private record ClassOutline(List<String> supertypes, Set<String> members) {}

  PluginVerifier(PluginClassLoader loader) {
    this.loader = loader;
  }

  /** Throws a {@link PluginException} for the first problem of the jar. */
  void verify(Path jar) {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      for (ZipEntry entry : Collections.list(zip.entries())) {
        byte[] classFile = read(zip, entry);
        // Most classes belong to libraries that do not use the SPIs, and need not be parsed.
        if (new String(classFile, StandardCharsets.ISO_8859_1).contains("io/escrowmq/")) {
          verifyReferences(jar, ClassFile.of().parse(classFile));
        }
      }
    } catch (IOException | UncheckedIOException e) {
      throw PluginException.unreadable(jar, e);
    } catch (IllegalArgumentException e) {
      throw new PluginException(
          jar.toString(),
          "a class cannot be parsed (" + e.getMessage() + ")",
          "Compile the plug-in for Java " + Runtime.version().feature() + ".",
          e);
    }
  }

  /**
   * Verifies an entry's checksum. Returns its contents if it is a class, and otherwise no bytes.
   */
  private static byte[] read(ZipFile zip, ZipEntry entry) throws IOException {
    boolean isClass =
        entry.getName().endsWith(".class") && !entry.getName().startsWith("META-INF/");
    CRC32 checksum = new CRC32();
    try (InputStream in = new CheckedInputStream(zip.getInputStream(entry), checksum)) {
      byte[] classFile = in.readNBytes(isClass ? MAX_CLASS_BYTES : 0);
      in.transferTo(OutputStream.nullOutputStream());
      if (checksum.getValue() != entry.getCrc()) {
        throw new ZipException("wrong checksum of " + entry.getName());
      }
      return classFile;
    }
  }

  private void verifyReferences(Path jar, ClassModel model) {
    String className = name(model.thisClass());
    if (PluginClassLoader.isSpi(className)) {
      return; // a bundled copy, which is never loaded
    }
    for (PoolEntry entry : model.constantPool()) {
      if (entry instanceof ClassEntry type
          && PluginClassLoader.isSpi(name(type))
          && outline(name(type)).isEmpty()) {
        throw newerSpi(jar, className, name(type));
      }
      if (entry instanceof MemberRefEntry member && isMissing(member)) {
        throw newerSpi(jar, className, name(member.owner()) + "." + member.name().stringValue());
      }
    }
  }

  /** A reference to an inherited member of the SPI names the plug-in's subclass as the owner. */
  private boolean isMissing(MemberRefEntry member) {
    Set<String> hierarchy = new HashSet<>();
    addWithSupertypes(name(member.owner()), hierarchy);
    if (hierarchy.stream().noneMatch(PluginClassLoader::isSpi)) {
      return false;
    }
    String signature = member.name().stringValue() + member.type().stringValue();
    Set<String> owners =
        member.name().equalsString("<init>") ? Set.of(name(member.owner())) : hierarchy;
    // A supertype from an absent optional library may declare the member.
    return owners.stream()
        .allMatch(
            type -> outline(type).filter(it -> !it.members().contains(signature)).isPresent());
  }

  private void addWithSupertypes(String type, Set<String> hierarchy) {
    if (hierarchy.add(type)) {
      outline(type)
          .ifPresent(it -> it.supertypes().forEach(parent -> addWithSupertypes(parent, hierarchy)));
    }
  }

  private Optional<ClassOutline> outline(String className) {
    return outlines.computeIfAbsent(className, this::readOutline);
  }

  private Optional<ClassOutline> readOutline(String className) {
    try (InputStream in = loader.openClassFile(className)) {
      if (in == null) {
        return Optional.empty();
      }
      ClassModel model = ClassFile.of().parse(in.readNBytes(MAX_CLASS_BYTES));
      Set<String> members = new HashSet<>();
      model
          .methods()
          .forEach(
              it -> members.add(it.methodName().stringValue() + it.methodType().stringValue()));
      model
          .fields()
          .forEach(it -> members.add(it.fieldName().stringValue() + it.fieldType().stringValue()));
      List<String> supertypes =
          Stream.concat(model.superclass().stream(), model.interfaces().stream())
              .map(PluginVerifier::name)
              .toList();
      return Optional.of(new ClassOutline(supertypes, members));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String name(ClassEntry type) {
    return type.asInternalName().replace('/', '.');
  }

  private static PluginException newerSpi(Path jar, String className, String missing) {
    return new PluginException(
        jar,
        "the jar was built for a newer SPI: %s uses %s, which this server lacks"
            .formatted(className, missing),
        "Upgrade EscrowMQ, or build the plug-in against this server's version.");
  }
}
