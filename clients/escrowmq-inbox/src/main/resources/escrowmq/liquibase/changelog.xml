<?xml version="1.0" encoding="UTF-8"?>
<!-- Creates the tables that EscrowMQ's libraries use, from the same scripts as Flyway. -->
<databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
                   xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
                   xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd"
                   logicalFilePath="escrowmq/liquibase/changelog.xml">
  <property name="escrowmq.vendor" dbms="postgresql" value="postgresql"/>
  <property name="escrowmq.vendor" dbms="mysql" value="mysql"/>
  <property name="escrowmq.vendor" dbms="mariadb" value="mariadb"/>
  <property name="escrowmq.vendor" dbms="h2" value="h2"/>
  <property name="escrowmq.vendor" dbms="oracle" value="oracle"/>
  <property name="escrowmq.vendor" dbms="mssql" value="sqlserver"/>

  <changeSet id="tables" author="escrowmq" runOnChange="true">
    <sqlFile path="escrowmq/flyway/${escrowmq.vendor}/R__escrowmq.sql" stripComments="true"/>
  </changeSet>
  <changeSet id="outbox" author="escrowmq" runOnChange="true">
    <sqlFile path="escrowmq/flyway/${escrowmq.vendor}/R__escrowmq_outbox.sql" stripComments="true"/>
  </changeSet>
  <changeSet id="outbox-row-locks" author="escrowmq" dbms="mssql">
    <sql>alter index all on escrow_outbox set (allow_page_locks = off)</sql>
  </changeSet>
</databaseChangeLog>
