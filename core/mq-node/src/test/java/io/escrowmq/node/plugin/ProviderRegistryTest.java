package io.escrowmq.node.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.InMemoryStorageProvider;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ConstantPoolBuilder;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/** Loads plug-in folders with intact and with broken contents. */
final class ProviderRegistryTest {

  private static final String SERVICES = "META-INF/services/" + StorageProvider.class.getName();
  private static final ClassDesc PROVIDER = ClassDesc.of(StorageProvider.class.getName());
  private static final ClassDesc SAMPLE = ClassDesc.of(SampleEngine.class.getName());

  @TempDir private Path folder;

  @Test
  void pluginsAreAddedToTheProvidersOfTheClassPath() throws IOException {
    Path first = plugin("a b/engine 1.jar", "first");
    Path second = plugin("c/engine.jar", "second");
    Files.writeString(folder.resolve("README.md"), "text");
    Files.writeString(folder.resolve("c/._engine.jar"), "attributes of macOS");
    Files.createDirectory(folder.resolve("..data"));
    Files.createDirectory(folder.resolve("lost+found"));

    ProviderRegistry registry = load();

    assertThat(registry.engines())
        .extracting(StorageProvider::id)
        .contains("commitlog")
        .endsWith("first", "second");
    assertThat(registry.protocols()).extracting(ProtocolProvider::id).contains("remoting");
    assertThat(registry.fromPlugins())
        .extracting(InstalledProvider::origin)
        .containsExactly(first.toString(), second.toString());
  }

  @Test
  void aPluginSharesOnlyTheJdkTheSpisAndLogging() throws Exception {
    plugin("a/engine.jar", "sample");
    jar("a/copies.jar", classes(StorageProvider.class, Logger.class, TempDir.class));
    Snapshots.OfReads snapshots =
        (Snapshots.OfReads) sharedStore().snapshots().ofAllShards().orElseThrow();

    ClassLoader loader = snapshots.read(_ -> Thread.currentThread().getContextClassLoader());

    for (Class<?> shared :
        List.of(
            StorageProvider.class, ProtocolProvider.class, Logger.class, java.sql.Driver.class)) {
      assertThat(loader.loadClass(shared.getName())).isSameAs(shared);
    }
    assertThat(loader.loadClass(TempDir.class.getName())).isNotSameAs(TempDir.class);
    assertThatThrownBy(() -> loader.loadClass("io.netty.buffer.ByteBuf"))
        .isInstanceOf(ClassNotFoundException.class);
    assertThat(ServiceLoader.load(ProtocolProvider.class, loader)).isEmpty();
  }

  @Test
  void aFailedCallKeepsItsExceptionAndRestoresTheContextLoader() throws IOException {
    plugin("a/engine.jar", "sample");
    ClassLoader before = Thread.currentThread().getContextClassLoader();
    SharedStore store = sharedStore();

    assertThatThrownBy(store::leases).isInstanceOf(StorageException.class);
    assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(before);
    assertThat(List.of(sharedStore(), store).indexOf(store)).isOne();
  }

  @Test
  void aBundledKitAddsNoEngine() throws IOException {
    plugin("a/engine.jar", "sample");
    Map<String, byte[]> kit = classes(InMemoryStorageProvider.class);
    kit.put(SERVICES, bytes(InMemoryStorageProvider.class.getName()));
    jar("a/kit.jar", kit);
    assertThat(load().fromPlugins()).extracting(InstalledProvider::name).containsExactly("sample");
  }

  @Test
  void aMissingLibraryIsNamed() throws IOException {
    plugin("a/engine.jar", "sample");
    StorageProvider engine = load().engines().getLast();
    assertThatThrownBy(() -> engine.open(StorageSettings.defaults(folder), StorageContext.system()))
        .isInstanceOf(PluginException.class)
        .hasMessageContainingAll(folder.resolve("a").toString(), "InMemoryStorage");
  }

  @Test
  void aBuiltInEngineCannotBeReplaced() throws IOException {
    plugin("a/engine.jar", "commit-log");
    assertRefused("the engine 'commitlog' already exists (built in)");
  }

  @Test
  void anInvalidNameIsRefused() throws IOException {
    plugin("a/engine.jar", "My_Engine");
    assertRefused("'My_Engine' cannot be part of a setting's name");
  }

  @Test
  void aSecondCopyOfAPluginIsRefused() throws IOException {
    Path first = plugin("a/engine.jar", "sample");
    plugin("b/engine.jar", "sample");
    assertRefused(folder.resolve("b") + ": the engine 'sample' already exists (" + first);
    plugin("a/engine-2.jar", "sample");
    assertRefused("is in several jars: engine-2.jar, engine.jar");
  }

  @Test
  void aNewVersionThatWasCopiedIntoTheOldFolderIsRefused() throws IOException {
    plugin("a/engine.jar", "sample");
    Files.createDirectory(folder.resolve("a/licenses"));
    assertThat(load().fromPlugins()).hasSize(1);
    plugin("a/plugin/engine.jar", "sample");
    assertRefused(folder.resolve("a/plugin") + ": jars in a subfolder are not loaded");
  }

  @Test
  void aWrongLayoutIsRefused() throws IOException {
    Files.createSymbolicLink(folder.resolve("b"), folder.resolve("absent"));
    assertRefused("unreadable");
    Files.createDirectory(folder.resolve("a"));
    assertRefused("the folder has no jar");
    jar("a/engine.jar", classes(SampleEngine.class));
    assertRefused("no jar declares an engine or a protocol");
    jar("a/engine.jar", Map.of(SERVICES, bytes("com.example.Misspelt")));
    assertRefused("com.example.Misspelt not found");
    plugin("engine.jar", "sample");
    assertRefused("needs a folder of its own");
    assertThatThrownBy(() -> ProviderRegistry.load(Optional.of(folder.resolve("absent"))))
        .hasMessageContaining("no such folder");
  }

  @Test
  void aDamagedLibraryIsRefusedBeforeItsFirstUse() throws IOException {
    plugin("a/engine.jar", "sample");
    byte[] incompressible = new byte[4096];
    new Random(1).nextBytes(incompressible);
    Path library = jar("a/library.jar", Map.of("native.so", incompressible));
    byte[] contents = Files.readAllBytes(library);
    contents[2000] ^= 1;
    Files.write(library, contents);
    assertRefused("wrong checksum of native.so");
    Files.write(library, Arrays.copyOf(contents, 2000));
    assertRefused(library + ": the file or folder is unreadable or damaged");
  }

  @Test
  void aNewerSpiIsRefusedEvenIfThePluginBundlesIt() throws IOException {
    plugin("a/engine.jar", "sample");
    ClassDesc newType = ClassDesc.of("io.escrowmq.spi.storage.Later");
    jar(
        "a/spi.jar",
        Map.of("io/escrowmq/spi/storage/Later.class", ClassFile.of().build(newType, _ -> {})));
    referTo(pool ->
        pool.methodRefEntry(
            SAMPLE, "options", java.lang.constant.MethodTypeDesc.of(ConstantDescs.CD_List)));
    assertThat(load().fromPlugins()).hasSize(1);

    referTo(pool -> pool.classEntry(newType));
    assertRefused("newer SPI: Caller uses io.escrowmq.spi.storage.Later");
    referTo(pool -> pool.interfaceMethodRefEntry(PROVIDER, "open", ConstantDescs.MTD_void));
    assertRefused("StorageProvider.open, which this server lacks");
    referTo(pool -> pool.fieldRefEntry(PROVIDER, "LATER", PROVIDER));
    assertRefused("StorageProvider.LATER, which this server lacks");
    referTo(pool -> pool.methodRefEntry(SAMPLE, "inherited", ConstantDescs.MTD_void));
    assertRefused("SampleEngine.inherited, which this server lacks");
  }

  @Test
  void onlyAnInstallationHasADefaultFolder() throws IOException {
    Path plugins = Files.createDirectory(folder.resolve("plugins"));
    Path lib = Files.createDirectory(folder.resolve("lib"));
    String classPath = lib.resolve("mq-server.jar").toString();
    assertThat(PluginFolder.locate(null, classPath)).isEmpty();
    Files.createFile(lib.resolve("mq.sh"));
    assertThat(PluginFolder.locate("", classPath)).contains(plugins);
    assertThat(PluginFolder.locate(lib.toString(), classPath)).contains(lib);
  }

  private ProviderRegistry load() {
    return ProviderRegistry.load(Optional.of(folder));
  }

  private SharedStore sharedStore() {
    return load()
        .engines()
        .getLast()
        .share(StorageSettings.defaults(folder), StorageContext.system(), 1)
        .orElseThrow();
  }

  private void assertRefused(String cause) {
    assertThatThrownBy(this::load).isInstanceOf(PluginException.class).hasMessageContaining(cause);
  }

  private void referTo(Consumer<ConstantPoolBuilder> reference) throws IOException {
    byte[] caller =
        ClassFile.of().build(ClassDesc.of("Caller"), type -> reference.accept(type.constantPool()));
    jar("a/caller.jar", Map.of("Caller.class", caller));
  }

  private Path plugin(String path, String id) throws IOException {
    Map<String, byte[]> entries = classes(SampleEngine.class, SampleEngine.Shared.class);
    entries.put(SERVICES, bytes(SampleEngine.class.getName()));
    entries.put("id", bytes(id));
    return jar(path, entries);
  }

  private Path jar(String path, Map<String, byte[]> entries) throws IOException {
    Path jar = folder.resolve(path);
    Files.createDirectories(jar.getParent());
    Files.deleteIfExists(jar);
    try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
      for (Map.Entry<String, byte[]> entry : entries.entrySet()) {
        out.putNextEntry(new ZipEntry(entry.getKey()));
        out.write(entry.getValue());
      }
    }
    return jar;
  }

  private static Map<String, byte[]> classes(Class<?>... types) throws IOException {
    Map<String, byte[]> entries = new HashMap<>();
    for (Class<?> type : types) {
      String file = type.getName().replace('.', '/') + ".class";
      try (InputStream in = type.getResourceAsStream("/" + file)) {
        entries.put(file, in.readAllBytes());
      }
    }
    return entries;
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
