-- One query for each kind of state.
SET 'idle-after' = 'never';
CREATE TABLE sales (shop STRING, n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND)
  WITH ('epoch' = 'seconds');
CREATE TABLE rates (shop STRING, n INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts, PRIMARY KEY (shop) NOT ENFORCED)
  WITH ('epoch' = 'seconds');
CREATE TABLE shops (shop STRING, n INT, PRIMARY KEY (shop) NOT ENFORCED);
CREATE VIEW sold AS SELECT * FROM sales WHERE n > 0;

INSERT INTO sql_total SELECT shop, SUM(n) AS n FROM sold GROUP BY shop;
INSERT INTO sql_tumble SELECT SUM(DISTINCT n) AS n
  FROM TUMBLE(TABLE sold, DESCRIPTOR(ts), INTERVAL '1' MINUTE) GROUP BY window_start, window_end;
INSERT INTO sql_session SELECT SUM(n) AS n
  FROM SESSION(TABLE sold, DESCRIPTOR(ts), INTERVAL '1' MINUTE) GROUP BY window_start, window_end;
INSERT INTO sql_range SELECT SUM(n) OVER (PARTITION BY shop ORDER BY ts RANGE INTERVAL '1' HOUR PRECEDING) AS n FROM sold;
INSERT INTO sql_lag SELECT COALESCE(LAG(n) OVER (PARTITION BY shop ORDER BY ts), 0) AS n FROM sold;
INSERT INTO sql_first SELECT n FROM sold QUALIFY ROW_NUMBER() OVER (PARTITION BY shop ORDER BY ts) = 1;
INSERT INTO sql_rank SELECT n FROM TUMBLE(TABLE sold, DESCRIPTOR(ts), INTERVAL '1' MINUTE)
  QUALIFY ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY n) <= 2;
INSERT INTO sql_interval SELECT a.n + b.n AS n FROM sold a
  JOIN sold b ON a.shop = b.shop AND b.ts BETWEEN a.ts + INTERVAL '1' SECOND AND a.ts + INTERVAL '1' MINUTE;
INSERT INTO sql_temporal SELECT s.n * r.n AS n FROM sold s JOIN rates FOR SYSTEM_TIME AS OF s.ts AS r ON r.shop = s.shop;
INSERT INTO sql_lookup SELECT s.n * p.n AS n FROM sold s JOIN shops FOR SYSTEM_TIME AS OF PROCTIME() AS p ON p.shop = s.shop;
INSERT INTO sql_pattern SELECT n FROM sold MATCH_RECOGNIZE (PARTITION BY shop ORDER BY ts
  MEASURES SUM(low.n) AS n AFTER MATCH SKIP PAST LAST ROW PATTERN (low+ high) WITHIN INTERVAL '1' MINUTE
  DEFINE low AS low.n < 4, high AS high.n = 4);
