databaseChangeLog:
  - include:
      file: escrowmq/liquibase/changelog.xml
  - include:
      file: escrowmq/liquibase/recovery.xml
