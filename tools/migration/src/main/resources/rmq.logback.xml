<configuration>
  <!-- Looked for before the official client's own, which would write below the user's home. Failed calls are reported by the command itself. -->
  <root level="OFF" />
</configuration>
