<?xml version="1.0" encoding="UTF-8"?>
<!-- Creates the tables for the repairs after a restore. Include it after changelog.xml. -->
<databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
                   xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
                   xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd"
                   logicalFilePath="escrowmq/liquibase/recovery.xml">
  <changeSet id="outbox-sent" author="escrowmq">
    <sqlFile path="escrowmq/flyway/recovery/${escrowmq.vendor}/afterMigrate__escrowmq_outbox_sent.sql" splitStatements="false" stripComments="true"/>
  </changeSet>
  <changeSet id="inbox-checkpoint" author="escrowmq">
    <sqlFile path="escrowmq/flyway/recovery/${escrowmq.vendor}/afterMigrate__escrowmq_inbox_checkpoint.sql" splitStatements="false" stripComments="true"/>
  </changeSet>
</databaseChangeLog>
