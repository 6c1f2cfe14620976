package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.contract.WholeContract;
import java.util.Objects;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;
import org.junit.platform.engine.support.store.Namespace;
import org.junit.platform.launcher.LauncherSession;

/**
 * All suites of the storage contract kit, run against the {@link CheckedEngine} that is stored in
 * the JUnit launcher session.
 */
@ExtendWith(CheckedContract.FromSession.class)
final class CheckedContract extends WholeContract {

  private final CheckedEngine engine;

  CheckedContract(CheckedEngine engine) {
    this.engine = engine;
  }

  /** Sets the engine for the tests that the session runs from now on. */
  static void use(LauncherSession session, CheckedEngine engine) {
    session.getStore().put(Namespace.GLOBAL, CheckedEngine.class, engine);
  }

  @Override
  protected EngineUnderTest engine() {
    return engine;
  }

  static final class FromSession extends TypeBasedParameterResolver<CheckedEngine> {

    @Override
    public CheckedEngine resolveParameter(ParameterContext parameter, ExtensionContext context) {
      return Objects.requireNonNull(
          context
              .getStore(
                  ExtensionContext.StoreScope.LAUNCHER_SESSION, ExtensionContext.Namespace.GLOBAL)
              .get(CheckedEngine.class, CheckedEngine.class));
    }
  }
}
