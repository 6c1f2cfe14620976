package io.escrowmq.test.spring;

import io.escrowmq.test.EscrowServer;
import java.util.List;
import org.springframework.beans.factory.config.RuntimeBeanReference;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;

/**
 * A server as a bean of the application, which ends after everything that uses it. Test classes
 * with the same settings share application and server, as Spring's tests do.
 *
 * @param settings the server's
 */
record ServerBean(List<String> settings) implements ContextCustomizer {

  private static final String SERVER = "escrowTestServer";

  @Override
  public void customizeContext(
      ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
    BeanDefinitionRegistry beans = (BeanDefinitionRegistry) context.getBeanFactory();
    if (beans.containsBeanDefinition(SERVER)) {
      return; // generated when the test was processed ahead of time, for which no lambda is good
    }
    RootBeanDefinition server = new RootBeanDefinition(EscrowServer.class);
    server.setFactoryMethodName("start");
    server
        .getConstructorArgumentValues()
        .addIndexedArgumentValue(0, settings.toArray(new String[0]));
    server.setDestroyMethodName("close");
    beans.registerBeanDefinition(SERVER, server);
    RootBeanDefinition details = new RootBeanDefinition(ServerDetails.class);
    details
        .getConstructorArgumentValues()
        .addIndexedArgumentValue(0, new RuntimeBeanReference(SERVER));
    beans.registerBeanDefinition("escrowTestConnection", details);
  }
}
