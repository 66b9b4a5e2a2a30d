"""What runs beside Holdfast: PostgreSQL, BIND, the pager, shops and AWS."""
