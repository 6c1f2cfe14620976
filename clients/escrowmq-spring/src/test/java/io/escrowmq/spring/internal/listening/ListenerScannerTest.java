package io.escrowmq.spring.internal.listening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.SetupException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.BeanDefinitionHolder;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;

/** A declared listener subscribes, or is reported. */
class ListenerScannerTest {

  static class Booking {
    @EscrowListener(topic = "orders", group = "booking")
    void book(String order) {}
  }

  static class Charging {
    @SagaStep("charge")
    void charge(String order) {}
  }

  static class BookingFactory implements FactoryBean<Booking> {
    @Override
    public Booking getObject() {
      return new Booking();
    }

    @Override
    public Class<?> getObjectType() {
      return Booking.class;
    }
  }

  private final ListenerScanner scanner = new ListenerScanner();
  private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();

  private void declare(Class<?> type, String scope) {
    beans.addBeanPostProcessor(
        new BeanPostProcessor() {
          @Override
          public Object postProcessAfterInitialization(Object bean, String name) {
            scanner.add(bean, name);
            return bean;
          }
        });
    BeanDefinitionHolder holder = new BeanDefinitionHolder(new RootBeanDefinition(type), "bank");
    holder.getBeanDefinition().setScope(scope);
    if (scope.equals("refresh")) {
      holder = ScopedProxyUtils.createScopedProxy(holder, beans, true);
    }
    beans.registerBeanDefinition("bank", holder.getBeanDefinition());
    beans.preInstantiateSingletons();
  }

  @ParameterizedTest
  @ValueSource(strings = {"prototype", "refresh", "request"})
  void aScopedListenerIsRefused(String scope) {
    declare(Booking.class, scope);

    assertThatThrownBy(() -> scanner.addRemainingBeans(beans))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining("bank has the scope " + scope);
  }

  @Test
  void aPrototypeStepIsRefused() {
    declare(Charging.class, "prototype");

    assertThatThrownBy(() -> scanner.addRemainingBeans(beans)).isInstanceOf(SetupException.class);
  }

  @Test
  void aPrototypeThatWasInjectedAtStartupSubscribesOnce() {
    declare(Booking.class, "prototype");
    Object injected = beans.getBean("bank");
    scanner.addRemainingBeans(beans);
    beans.getBean("bank");

    assertThat(scanner.listeners())
        .extracting(ListenerScanner.AnnotatedMethod::bean)
        .containsExactly(injected);
    assertThat(scanner.problems()).isEmpty();
  }

  @Test
  void theProductOfAFactoryBeanSubscribes() {
    declare(BookingFactory.class, "singleton");
    scanner.addRemainingBeans(beans);

    assertThat(scanner.listeners()).hasSize(1);
  }

  @Test
  void aBeanThatAppearsAfterTheStartIsReported() {
    scanner.addRemainingBeans(beans);
    scanner.add(new Booking(), "late");

    assertThat(scanner.problems()).singleElement().asString().contains("late", "receives nothing");
  }
}
