FROM django:5.2
COPY notes /app/notes
ENV PYTHONPATH=/app DJANGO_SETTINGS_MODULE=notes.settings
USER django
