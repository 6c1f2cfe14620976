package io.escrowmq.benchmarks.transfer;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import jakarta.persistence.MappedSuperclass;
import java.util.Objects;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/**
 * The tables of the JPA sides as entities, with Hibernate's default settings. Each change joins the
 * caller's transaction. Thread-safe.
 */
final class BankEntities {

  private final JpaTransactionManager manager;
  private final EntityManager entities;

  @MappedSuperclass
  static class Account {
    @Id int owner;
    long cents;
  }

  @Entity(name = "debit_account")
  static class DebitAccount extends Account {}

  @Entity(name = "credit_account")
  static class CreditAccount extends Account {}

  @MappedSuperclass
  static class Booking {
    @Id long id;
    int owner;
    long cents;
  }

  @Entity(name = "debit")
  static class Debit extends Booking {}

  @Entity(name = "credit")
  static class Credit extends Booking {}

  @Entity(name = "outbox")
  static class OutboxRow {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    long id;

    String topic = "";
    byte[] body = {};
  }

  @Entity(name = "inbox")
  static class InboxRow {
    @Id long id;
  }

  /** Starts Hibernate, which connects. */
  BankEntities(DataSource pool, BeanPostProcessor postProcessor) {
    var builder = new LocalContainerEntityManagerFactoryBean();
    builder.setDataSource(pool);
    builder.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    builder.setManagedTypes(
        PersistenceManagedTypes.of(
            Stream.of(BankEntities.class.getDeclaredClasses())
                .map(Class::getName)
                .toArray(String[]::new)));
    postProcessor.postProcessBeforeInitialization(builder, "entities");
    builder.afterPropertiesSet();
    EntityManagerFactory factory = Objects.requireNonNull(builder.getObject());
    this.manager = new JpaTransactionManager(factory);
    this.entities = SharedEntityManagerCreator.createSharedEntityManager(factory);
  }

  JpaTransactionManager manager() {
    return manager;
  }

  void debit(BankTransfer transfer) {
    locked(DebitAccount.class, transfer.from()).cents -= transfer.cents();
    book(new Debit(), transfer, transfer.from());
  }

  void credit(BankTransfer transfer) {
    locked(CreditAccount.class, transfer.to()).cents += transfer.cents();
    book(new Credit(), transfer, transfer.to());
  }

  private Account locked(Class<? extends Account> type, int owner) {
    return Objects.requireNonNull(entities.find(type, owner, LockModeType.PESSIMISTIC_WRITE));
  }

  private void book(Booking booking, BankTransfer transfer, int owner) {
    booking.id = transfer.id();
    booking.owner = owner;
    booking.cents = transfer.cents();
    entities.persist(booking);
  }

  void addToOutbox(String topic, byte[] body) {
    OutboxRow row = new OutboxRow();
    row.topic = topic;
    row.body = body;
    entities.persist(row);
  }

  void addToInbox(BankTransfer transfer) {
    InboxRow row = new InboxRow();
    row.id = transfer.id();
    entities.persist(row);
  }
}
