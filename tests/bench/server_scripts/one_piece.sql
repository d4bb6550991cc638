-- For pgbench: the work of its simple-update, sent without waiting for an answer in between.
\set account random(1, 100000 * :scale)
\set amount random(-5000, 5000)
\startpipeline
begin;
update pgbench_accounts set abalance = abalance + :amount where aid = :account;
select abalance from pgbench_accounts where aid = :account;
insert into pgbench_history (tid, bid, aid, delta, mtime) values (1, 1, :account, :amount, now());
commit;
\endpipeline
