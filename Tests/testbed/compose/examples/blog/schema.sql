CREATE TABLE posts (number integer PRIMARY KEY, created timestamptz NOT NULL DEFAULT now());
