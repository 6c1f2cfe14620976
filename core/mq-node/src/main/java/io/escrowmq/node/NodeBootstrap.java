package io.escrowmq.node;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.StoredAddresses;
import io.escrowmq.broker.encryption.EncryptionKeyException;
import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.links.connector.LinkRunner;
import io.escrowmq.node.names.NamedBroker;
import io.escrowmq.node.plugin.ProviderRegistry;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePlace;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.spi.protocol.ProtocolSettings;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.access.CheckedBroker;
import io.escrowmq.spi.protocol.devices.DeviceCluster;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.copy.CopyMark;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the components of a node from the inside out: engine, broker, protocols. On a failure,
 * closes the components already started, so that a failed start leaves no port bound and no lock
 * held.
 */
final class NodeBootstrap {

  private static final Logger log = LoggerFactory.getLogger(NodeBootstrap.class);

  private final NodeSettings settings;
  private final NodeEnvironment nodeEnvironment;
  private final StorageContext context;
  private final BackgroundWork background;
  private final Deque<AutoCloseable> started = new ArrayDeque<>();

  private Function<MessageBroker, DevicePlace> devices =
      broker -> DevicePlace.alone(broker.devices());

  NodeBootstrap(NodeSettings settings, StorageContext context) {
    this(settings, NodeEnvironment.of(context));
  }

  NodeBootstrap(NodeSettings settings, NodeEnvironment nodeEnvironment) {
    this(settings, nodeEnvironment, BackgroundWork.THREADS);
  }

  NodeBootstrap(NodeSettings settings, NodeEnvironment nodeEnvironment, BackgroundWork background) {
    this.background = background;
    this.settings = settings;
    this.nodeEnvironment = nodeEnvironment;
    this.context = nodeEnvironment.storage();
  }

  /** Configures the node as a shard of a cluster. Only shard 0 serves MQTT and CoAP clients. */
  void configureAsShard(int number, DeviceCluster cluster) {
    devices =
        broker ->
            number == DeviceShard.NUMBER
                ? new DevicePlace(Optional.of(broker.devices()), Optional.of(cluster))
                : DevicePlace.NOWHERE;
  }

  EscrowNode start(
      Iterable<StorageProvider> engines, Iterable<? extends ProtocolProvider> protocols) {
    StorageProvider engine = engine(settings.storageType(), engines);
    return start(
        () ->
            open(
                engine.id(),
                () ->
                    StoreFeatures.CURRENT.requireReadable(
                        engine.open(settings.storage(), context))),
        protocols,
        Optional.empty(),
        _ -> true);
  }

  /**
   * Starts a node on the store that {@code opened} supplies. If {@code routes} is empty, the node
   * is standalone and answers route lookups from its own topics. Requests are rejected while {@code
   * mayServe} returns false.
   */
  EscrowNode start(
      Supplier<Storage> opened,
      Iterable<? extends ProtocolProvider> protocols,
      Optional<Routes> routes,
      Predicate<MessageBroker> mayServe) {
    boolean complete = false;
    try {
      Storage storage = openStorage(opened);
      MessageBroker broker = startBroker(storage);
      broker.serveWhile(() -> mayServe.test(broker));
      configureLinks(broker);
      List<RunningProtocol> running =
          settings.moreBrokerNames().isEmpty()
              ? startProtocols(
                  protocols,
                  ProtocolBackend.to(broker, routes.orElseGet(() -> Routes.ofOne(broker)))
                      .at(devices.apply(broker)))
              : startNamed(protocols, broker);
      if (routes.isPresent()) {
        StoredAddresses.write(storage, broker.identity());
        broker.startForwarding();
      }
      background.startLinks(settings.site(), broker, context.time());
      new ArchiveOpener(settings, context.time(), background).start(storage, broker);
      complete = true;
      return new EscrowNode(settings, context.time(), background, storage, broker, running);
    } finally {
      if (!complete) {
        closeStarted();
      }
    }
  }

  private Storage openStorage(Supplier<Storage> opened) {
    Storage engine = opened.get();
    started.push(engine);
    rejectUnfinishedCopy(engine);
    StoreFeatures.CURRENT.declare(engine);
    Storage storage = new ArchiveOpener(settings, context.time(), background).open(engine);
    // The returned store replaces the engine on the cleanup stack, because closing that store also
    // closes the engine.
    started.pop();
    started.push(storage);
    return storage;
  }

  /** Starts every enabled protocol. If a protocol fails, closes all components started so far. */
  List<RunningProtocol> startProtocols(
      Iterable<? extends ProtocolProvider> protocols, ProtocolBackend backend) {
    List<RunningProtocol> running = new ArrayList<>();
    boolean complete = false;
    try {
      for (ProtocolProvider provider : protocols) {
        if (settings.enabled(provider.id())) {
          startIfPossible(provider, backend).ifPresent(running::add);
        }
      }
      complete = true;
      return running;
    } finally {
      if (!complete) {
        closeStarted();
      }
    }
  }

  /** Starts a protocol. Returns empty if the protocol is optional and its port is in use. */
  private Optional<RunningProtocol> startIfPossible(
      ProtocolProvider provider, ProtocolBackend backend) {
    String id = provider.id();
    try {
      return Optional.of(new RunningProtocol(id, provider, startProtocol(provider, id, backend)));
    } catch (NodeStartException e) {
      if (!(e.getCause() instanceof BrokerException cause)
          || cause.code() != ErrorCode.ADDRESS_IN_USE
          || !settings.isOptional(id)) {
        throw e;
      }
      log.warn("starting without the protocol {}: {}. {}", id, cause.getMessage(), cause.remedy());
      return Optional.empty();
    }
  }

  /**
   * Starts every protocol for the broker's own name and, for each additional name, the protocols
   * that have options for that name.
   */
  private List<RunningProtocol> startNamed(
      Iterable<? extends ProtocolProvider> protocols, MessageBroker broker) {
    List<String> names = new ArrayList<>(List.of(settings.broker().name()));
    names.addAll(settings.moreBrokerNames());
    List<NamedBroker> namedBrokers = NamedBroker.of(broker, names);
    Routes routes = NamedBroker.routes(broker, namedBrokers);
    List<RunningProtocol> running = new ArrayList<>();
    // Start the listeners of the broker's own name last: they serve routes that list all broker
    // names, so the other listeners must be up by then.
    for (int index = names.size() - 1; index >= 0; index--) {
      NamedBroker name = namedBrokers.get(index);
      boolean own = index == 0;
      ProtocolBackend named = ProtocolBackend.to(broker, name, routes, own);
      running.addAll(
          0,
          own
              ? startProtocols(protocols, named.at(devices.apply(broker)))
              : startAt(name, protocols, named));
    }
    return running;
  }

  private List<RunningProtocol> startAt(
      NamedBroker name, Iterable<? extends ProtocolProvider> protocols, ProtocolBackend backend) {
    List<RunningProtocol> running = new ArrayList<>();
    for (ProtocolProvider provider : protocols) {
      String id = provider.id() + "@" + name.identity().name();
      if (settings.protocols().containsKey(id)
          && settings.enabled(provider.id())
          && settings.enabled(id)) {
        running.add(new RunningProtocol(id, provider, startProtocol(provider, id, backend)));
      }
    }
    return running;
  }

  private void configureLinks(MessageBroker broker) {
    try {
      LinkRunner.configure(settings.site(), broker);
    } catch (BrokerException e) {
      throw new NodeStartException(
          "A link cannot be used", "escrowmq.link", text(e), e.remedy(), e);
    }
  }

  private void rejectUnfinishedCopy(Storage storage) {
    Optional<String> unfinished = CopyMark.of(storage);
    if (unfinished.isPresent()) {
      throw new NodeStartException(
          "The store is the target of a copy that did not finish",
          settings.storageType() + " in " + settings.storage().directory(),
          "it contains only part of " + unfinished.get(),
          CopyMark.remedy(storage).orElse(StorageCopy.REMEDY));
    }
  }

  /** Opens a store, translating a failure into an exception with a remedy for the operator. */
  <T> T open(String engine, Supplier<T> store) {
    String where = engine + " in " + settings.storage().directory();
    try {
      T opened = store.get();
      log.info("store open: {}", where);
      return opened;
    } catch (StorageException e) {
      throw new NodeStartException("The store cannot be opened", where, text(e), e.remedy(), e);
    } catch (IllegalArgumentException e) {
      throw new NodeStartException(
          "The store's settings are invalid",
          where,
          text(e),
          "Correct the setting and start again.",
          e);
    }
  }

  /** Returns the installed engine with this id. */
  static StorageProvider engine(String id) {
    return engine(id, ProviderRegistry.installed().engines());
  }

  private static StorageProvider engine(String id, Iterable<StorageProvider> engines) {
    List<String> available = new ArrayList<>();
    for (StorageProvider engine : engines) {
      if (engine.id().equals(id)) {
        return engine;
      }
      available.add(engine.id());
    }
    String ids = available.stream().sorted().collect(Collectors.joining(", "));
    throw new NodeStartException(
        "The storage engine is unknown",
        "storage type '" + id + "'",
        "available engines: " + (ids.isEmpty() ? "none" : ids),
        "Choose one of these, or put the engine's jars into plugins/NAME; see ./mq plugin list.");
  }

  private MessageBroker startBroker(Storage storage) {
    try {

      MessageBroker broker =
          background.startBroker(
              settings.broker().withMoreNames(settings.moreBrokerNames()),
              storage,
              nodeEnvironment);

      started.push(broker);
      broker.catalog().awaitActivation();
      return broker;
    } catch (EncryptionKeyException e) {
      throw missingKey(e);
    } catch (StorageException e) {
      throw new NodeStartException(
          "The broker cannot read its state",
          settings.storage().directory().toString(),
          text(e),
          e.remedy(),
          e);
    }
  }

  static NodeStartException missingKey(EncryptionKeyException e) {
    return new NodeStartException(
        "Users' secrets cannot be decrypted", KeyRingSource.SETTING, text(e), e.remedy(), e);
  }

  private ProtocolServer startProtocol(
      ProtocolProvider provider, String id, ProtocolBackend backend) {
    String address = settings.address(id);
    String where = "protocol " + id + " on " + address;
    if (!address.equals(settings.bindAddress())) {
      log.warn(
          "protocol {} listens on {} only, because its clients may connect without encryption",
          id,
          address);
    }
    try {
      ProtocolServer server =
          provider.start(
              new ProtocolSettings(address, settings.advertisedAddress(), settings.options(id)),
              withPermissionChecks(provider, backend.contextFor(provider, nodeEnvironment)));
      started.push(server);
      return server;
    } catch (BrokerException e) {
      String summary =
          e.code() == ErrorCode.ADDRESS_IN_USE
              ? "A port is taken"
              : "The protocol " + provider.id() + " failed to start";
      throw new NodeStartException(summary, where, text(e), e.remedy(), e);
    } catch (IllegalArgumentException e) {
      throw new NodeStartException(
          "The protocol's settings are invalid",
          where,
          text(e),
          "Correct the setting and start again.",
          e);
    }
  }

  /**
   * Wraps the broker services in permission checks if security is enforced. A protocol that does
   * not identify its callers gets unchecked services, and must check permissions itself.
   */
  private static ProtocolContext withPermissionChecks(
      ProtocolProvider provider, ProtocolContext unchecked) {
    if (!unchecked.services().authority().enforced()) {
      return unchecked;
    }
    if (!provider.namesCallers()) {
      log.warn(
          "protocol {} does not identify its callers, so the protocol alone is responsible"
              + " for checking their permissions",
          provider.id());
      return unchecked;
    }
    return CheckedBroker.context(unchecked);
  }

  private void closeStarted() {
    while (!started.isEmpty()) {
      try {
        started.pop().close();
      } catch (Exception e) {
        log.warn("could not close a component after a failed start: {}", e.toString());
      }
    }
  }

  private static String text(Exception e) {
    return Objects.requireNonNullElse(e.getMessage(), e.toString());
  }
}
